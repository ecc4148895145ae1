package io.quorate.kv;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RecordHasher;
import io.quorate.store.Snapshot;
import io.quorate.store.StateReader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/*
 * The table uses extendible hashing (Fagin et al., 1979). The low bits of a key's hash select a
 * page from a directory, and a full page is split in two. Memory therefore grows with the number of
 * keys, and no write rehashes more than a few pages. A page that cannot be split, usually because
 * the table has reached its size limit, overflows: it evicts its oldest keys.
 *
 * Two invariants hold whenever the apply thread calls find:
 *
 * 1. A header in the table is that of the key's stored record.
 * 2. Once the table is loaded, a page that has never overflowed has all of its stored keys.
 *
 * The apply thread maintains them by calling update after each batch has been stored. Meanwhile,
 * load adds keys from a series of scans. A scan sees every batch whose update preceded its start,
 * so it can be outdated only for a key that update has changed since. There are three cases:
 *
 * - The key is in the table, which the loader never overwrites.
 * - The key was evicted. Its page has then overflowed, and the loader adds nothing to such a page.
 * - The key was deleted. Its bit in deletedDuringScan is then set, and the loader starts a new scan
 *   at that key. Another key with the same bit only causes an unnecessary scan.
 *
 * A scan may also see a batch whose update is still to come. That is harmless, because the update
 * precedes the next call to find.
 *
 * The store is never called while the table's lock is held. The loader takes that lock inside a
 * scan, so the opposite order would deadlock with a thread that closes the store.
 */

/**
 * An off-heap hash table with the record headers of all keys, or of as many as fit. A write needs
 * the version and hash of the record that it replaces, and reading that record from a large store
 * costs several times as much as the rest of the write. See docs/development/design/write-path.md.
 *
 * <p>The table only mirrors stored data, so its contents never affect the result of a command.
 * Thread-safe.
 */
public final class HeaderTable implements AutoCloseable {
  /** The number of pages that are allocated at once. */
  private static final int CHUNK_PAGES = 256;

  /**
   * The number of directory slots per page of a full table, at most. The limit keeps keys with
   * colliding hashes from exhausting the heap.
   */
  private static final int MAX_SLOTS_PER_PAGE = 16;

  /**
   * The bytes that one scan of the loader reads. A scan keeps obsolete files from being deleted.
   */
  private static final long SCAN_BYTES = 16 << 20;

  private static final int DELETED_BITS = 1 << 20;

  private final Arena arena = Arena.ofShared();

  @GuardedBy("this")
  private int maxPages;

  /** The page for each value of a hash's low bits. Empty if the table is disabled or closed. */
  @GuardedBy("this")
  private HeaderPage[] directory = {};

  @GuardedBy("this")
  private MemorySegment lastChunk = MemorySegment.NULL;

  @GuardedBy("this")
  private int pages;

  @GuardedBy("this")
  private int overflowedPages;

  @GuardedBy("this")
  private long keys;

  /** Whether the loader has seen every stored key. */
  @GuardedBy("this")
  private boolean loaded;

  /** The keys that were deleted since the current scan began, or null if no load is running. */
  @GuardedBy("this")
  private @Nullable BitSet deletedDuringScan;

  /**
   * The state of a table.
   *
   * @param keys the number of keys in the table
   * @param bytes the native memory in use
   * @param complete whether the table has the header of every stored key
   */
  public record Stats(long keys, long bytes, boolean complete) {}

  /**
   * Creates an empty table.
   *
   * @param maxBytes the limit on native memory, which is allocated as needed; 0 disables the table
   */
  public HeaderTable(long maxBytes) {
    maxPages = Math.toIntExact(maxBytes / HeaderPage.BYTES);
    HeaderPage first = allocatePage();
    if (first != null) {
      directory = new HeaderPage[] {first};
    }
  }

  public synchronized Stats stats() {
    return new Stats(keys, (long) pages * HeaderPage.BYTES, loaded && overflowedPages == 0);
  }

  /**
   * Returns the header of a key's stored record, {@link RecordHeader#ABSENT} if it is certain that
   * there is no such record, or null if the store must be read. Only the apply thread may rely on
   * the result.
   */
  synchronized @Nullable RecordHeader find(Bytes key) {
    if (directory.length == 0) {
      return null;
    }
    Id id = Id.of(key);
    HeaderPage page = pageOf(id);
    HeaderPage.Found found = page.find(id.tag(), id.bytes());
    if (found != null) {
      return RecordHeader.decode(found.item(), id.bytes().size());
    }
    return loaded && !page.overflowed ? RecordHeader.ABSENT : null;
  }

  /**
   * Applies the writes of a batch. Must be called for every batch, after it has been stored.
   *
   * @param before the state before the batch if it {@link Batch#hasDeletedRanges}, and otherwise
   *     null
   */
  public void update(Batch batch, @Nullable Snapshot before) {
    boolean updated = false;
    try {
      if (before != null) {
        batch.finishDeletedRanges(before, key -> update(key, null));
      }
      batch.forEachWrite(ColumnFamily.KV, this::update);
      updated = true;
    } finally {
      if (!updated) {
        // The heap is exhausted, and the table no longer matches the store.
        close();
      }
    }
  }

  /** Applies one write, which is a deletion if the record is null. */
  synchronized void update(Bytes key, @Nullable Bytes record) {
    if (directory.length == 0) {
      return;
    }
    Id id = Id.of(key);
    Bytes item = record == null ? null : id.item(record, record.size());
    HeaderPage page = pageOf(id);
    HeaderPage.Found old = page.find(id.tag(), id.bytes());
    if (old != null && item != null && old.item().size() == item.size()) {
      page.overwrite(old, item);
      return;
    }
    if (old != null) {
      page.remove(old);
      keys--;
    }
    if (item != null) {
      add(id, item);
    } else if (deletedDuringScan != null) {
      deletedDuringScan.set(id.deletedBit());
    }
  }

  @GuardedBy("this")
  private HeaderPage pageOf(Id id) {
    return directory[(int) id.hash() & (directory.length - 1)];
  }

  @GuardedBy("this")
  private void add(Id id, Bytes item) {
    HeaderPage page = pageOf(id);
    while (!page.hasRoomFor(item)) {
      if (page.overflowed) {
        page.removeOldest();
        keys--;
      } else if (split(page, id)) {
        page = pageOf(id);
      } else {
        page.overflowed = true;
        overflowedPages++;
      }
    }
    page.add(id.tag(), item);
    keys++;
  }

  /** Divides the page of a key by one more bit of the hash. Returns false if a limit is reached. */
  @GuardedBy("this")
  private boolean split(HeaderPage page, Id id) {
    int bit = 1 << page.depth;
    HeaderPage sibling = 2L * bit > (long) MAX_SLOTS_PER_PAGE * maxPages ? null : allocatePage();
    if (sibling == null) {
      return false;
    }
    if (bit == directory.length) {
      directory = Arrays.copyOf(directory, 2 * bit);
      System.arraycopy(directory, 0, directory, bit, bit);
    }
    page.depth++;
    sibling.depth = page.depth;
    for (int slot = ((int) id.hash() & (bit - 1)) | bit; slot < directory.length; slot += 2 * bit) {
      directory[slot] = sibling;
    }
    for (Bytes item : page.removeAll()) {
      Id moved = Id.ofItem(item);
      pageOf(moved).add(moved.tag(), item);
    }
    return true;
  }

  private synchronized @Nullable HeaderPage allocatePage() {
    if (pages == maxPages) {
      return null;
    }
    if (pages % CHUNK_PAGES == 0) {
      try {
        lastChunk =
            arena.allocate((long) Math.min(CHUNK_PAGES, maxPages - pages) * HeaderPage.BYTES);
      } catch (OutOfMemoryError e) {
        maxPages = pages;
        return null;
      }
    }
    var page = new HeaderPage(lastChunk, pages % CHUNK_PAGES * HeaderPage.BYTES);
    pages++;
    return page;
  }

  /**
   * Adds the stored keys, while the apply thread may keep writing. Returns when all keys have been
   * read, the table is full or closed, or immediately if another call is in progress.
   *
   * @param store scans the state as of the start of each scan
   */
  public void load(StateReader.Scanner store) {
    synchronized (this) {
      if (loaded || deletedDuringScan != null) {
        return;
      }
      deletedDuringScan = new BitSet();
    }
    Bytes next = Bytes.EMPTY;
    try {
      while (next != null && beginScan()) {
        var scan = new Scan();
        store.scan(ColumnFamily.KV, next, Bytes.EMPTY, scan);
        next = scan.resume;
      }
    } finally {
      synchronized (this) {
        deletedDuringScan = null;
        loaded = next == null && directory.length > 0;
      }
    }
  }

  private synchronized boolean beginScan() {
    deletedDuringScan = new BitSet();
    return isWorthLoading();
  }

  /** A store that is much larger than the table would be read to its end for nothing. */
  @GuardedBy("this")
  private boolean isWorthLoading() {
    return 2 * overflowedPages < pages;
  }

  /** Adds a scanned key if it is missing. Returns false if the scan must end before this key. */
  private synchronized boolean offer(Id id, Bytes item) {
    if (!isWorthLoading() || deletedDuringScan == null || deletedDuringScan.get(id.deletedBit())) {
      return false;
    }
    HeaderPage page = pageOf(id);
    if (!page.overflowed && page.find(id.tag(), id.bytes()) == null) {
      add(id, item);
    }
    return true;
  }

  private final class Scan implements StateReader.Visitor {
    private long bytes;

    /** The key at which the next scan starts, or null if this scan has reached the last key. */
    private @Nullable Bytes resume;

    @Override
    public boolean visit(Bytes key, StateReader.Value value) {
      Id id = Id.of(key);
      int size = value.size();
      if (bytes >= SCAN_BYTES || !offer(id, id.item(value.head(KvRecord.HEADER), size))) {
        resume = key;
        return false;
      }
      bytes += key.size() + size;
      return true;
    }
  }

  /** Frees the memory. The table then acts like a disabled one. Idempotent. */
  @Override
  public synchronized void close() {
    directory = new HeaderPage[0];
    pages = 0;
    keys = 0;
    loaded = false;
    if (arena.scope().isAlive()) {
      arena.close();
    }
  }

  /**
   * The form of a key with which its item starts: {@code digested:1bit length:7bits bytes}. A key
   * that is too long is represented by its SHA-256 hash. No ID is a prefix of another.
   */
  private record Id(Bytes bytes, long hash) {
    private static final int MAX_LENGTH = 0x7f;
    private static final int DIGESTED = 0x80;

    private Id(byte[] bytes) {
      this(Bytes.wrap(bytes), RecordHasher.hash64(Bytes.wrap(bytes)));
    }

    static Id of(Bytes key) {
      boolean digested = key.size() > MAX_LENGTH;
      byte[] name = digested ? sha256(key) : key.array();
      byte[] bytes = new byte[1 + name.length];
      bytes[0] = (byte) (digested ? DIGESTED | name.length : name.length);
      System.arraycopy(name, 0, bytes, 1, name.length);
      return new Id(bytes);
    }

    static Id ofItem(Bytes item) {
      return new Id(Arrays.copyOf(item.array(), 1 + (item.array()[0] & MAX_LENGTH)));
    }

    /** Returns the item for a record, of which only the header is needed. */
    Bytes item(Bytes record, int recordSize) {
      return RecordHeader.encode(bytes, record, recordSize);
    }

    // The directory uses the low half of the hash.
    byte tag() {
      return (byte) (hash >>> 56);
    }

    int deletedBit() {
      return (int) (hash >>> 32) & (DELETED_BITS - 1);
    }

    private static byte[] sha256(Bytes key) {
      try {
        return MessageDigest.getInstance("SHA-256").digest(key.array());
      } catch (NoSuchAlgorithmException e) {
        throw new AssertionError("SHA-256 is unavailable, although every JDK must provide it", e);
      }
    }
  }
}
