package io.quorate.kv;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RecordHasher;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/*
 * Caches recently read records in their stored form. A hit costs about a tenth of a lookup through
 * RocksDB's memtables, filters, index blocks and data blocks.
 *
 * The cache contains only the latest version of each record, yet it serves views at any log index.
 * Two invariants make that safe:
 *
 * 1. A record is invalidated before the entry that changes it becomes visible. A cached record
 * that was read at or before a view's index is therefore the record that the view would read.
 *
 * 2. A record read from a view is admitted only if no later entry has written its key, or another
 * key that maps to the same slot of the stripe's last-write table. Otherwise a reader that races
 * with a write could insert a stale record.
 *
 * Keys are hashed to 64 stripes, each with its own lock. A stripe consists of an off-heap ring
 * buffer, in which new records overwrite the oldest, and an index of positions in that buffer. The
 * buffer is allocated when the first record is admitted.
 */

/**
 * An off-heap read cache of the latest record for each key. Thread-safe. The apply thread must call
 * {@link #invalidate} before it makes an entry visible to readers.
 */
public final class KvCache {
  private static final int STRIPES = 64;
  private static final int WAYS = 4;

  /**
   * The number of hash slots in which each cache stripe (shard) records the log index of the latest
   * write. These indexes keep readers from caching stale values.
   */
  private static final int LAST_WRITE_SLOTS = 64;

  /**
   * The assumed average size of a cached record, which is used to size the hash index of each ring
   * buffer.
   */
  private static final int AVERAGE_RECORD_BYTES = 128;

  /**
   * The size of the header that precedes each record in the ring: {@code keyLength:4 recordLength:4
   * readIndex:8}.
   */
  private static final int HEADER_BYTES = 16;

  private final int ringBytes;
  private final IntFunction<ByteBuffer> allocator;
  private final Stripe[] stripes = new Stripe[STRIPES];

  /**
   * Whether an off-heap allocation has failed. After that, the cache uses only the buffers that it
   * already has.
   */
  private volatile boolean outOfMemory;

  /**
   * Creates a cache.
   *
   * @param bytes the maximum total size of the cached keys and records, further limited by {@code
   *     -XX:MaxDirectMemorySize}; 0 disables the cache
   */
  public KvCache(long bytes) {
    this(bytes, ByteBuffer::allocateDirect);
  }

  KvCache(long bytes, IntFunction<ByteBuffer> allocator) {
    this.allocator = allocator;
    this.ringBytes = Math.toIntExact(Math.min(bytes / STRIPES, 1 << 30));
    for (int i = 0; i < STRIPES; i++) {
      stripes[i] = new Stripe();
    }
  }

  /**
   * Removes the keys that the batch writes or deletes from the cache, so that readers do not get
   * stale values.
   */
  public void invalidate(Batch batch) {
    if (batch.hasDeletedRanges()) {
      Arrays.stream(stripes).forEach(stripe -> stripe.invalidateAll(batch.index()));
    }
    batch.forEachWrite(
        ColumnFamily.KV,
        (key, record) -> {
          long hash = RecordHasher.hash64(key);
          stripe(hash).invalidate(key, hash, batch.index());
        });
  }

  /**
   * Returns the record that a view at the given log index would read, or null on a cache miss.
   *
   * @param index the index of the last entry included in the view
   * @param maxBytes the size above which a record counts as a miss
   */
  @Nullable Bytes find(Bytes key, long index, int maxBytes) {
    long hash = RecordHasher.hash64(key);
    return stripe(hash).find(key, hash, index, maxBytes);
  }

  /**
   * Caches a record that was read from a view at the given log index, unless it may have been
   * overwritten since.
   */
  void admit(Bytes key, Bytes record, long index) {
    long hash = RecordHasher.hash64(key);
    // Skip large records, which would evict many small ones.
    if (key.size() + record.size() + HEADER_BYTES <= ringBytes / 16) {
      stripe(hash).admit(key, hash, record, index);
    }
  }

  private Stripe stripe(long hash) {
    return stripes[(int) (hash >>> 58)];
  }

  private final class Stripe {
    /** For each hash slot, the index of the last log entry that wrote a key in that slot. */
    @GuardedBy("this")
    private final long[] lastWriteIndexes = new long[LAST_WRITE_SLOTS];

    @GuardedBy("this")
    private @Nullable Ring ring;

    synchronized void invalidate(Bytes key, long hash, long index) {
      lastWriteIndexes[(int) (hash >>> 52) & (LAST_WRITE_SLOTS - 1)] = index;
      if (ring != null) {
        ring.remove(key, (int) hash);
      }
    }

    synchronized void invalidateAll(long index) {
      Arrays.fill(lastWriteIndexes, index);
      if (ring != null) {
        Arrays.fill(ring.positions, 0);
      }
    }

    synchronized @Nullable Bytes find(Bytes key, long hash, long index, int maxBytes) {
      return ring == null ? null : ring.find(key, (int) hash, index, maxBytes);
    }

    void admit(Bytes key, long hash, Bytes record, long index) {
      if (ensureRing()) {
        add(key, hash, record, index);
      }
    }

    private synchronized void add(Bytes key, long hash, Bytes record, long index) {
      if (ring != null && lastWriteIndexes[(int) (hash >>> 52) & (LAST_WRITE_SLOTS - 1)] <= index) {
        ring.add(key, (int) hash, record, index);
      }
    }

    /**
     * Allocates the ring buffer if necessary, and returns whether it exists. Allocation may trigger
     * a garbage collection, so it happens outside the lock that the apply thread needs.
     */
    private boolean ensureRing() {
      synchronized (this) {
        if (ring != null) {
          return true;
        }
      }
      if (outOfMemory) {
        return false;
      }
      Ring allocated;
      try {
        allocated = new Ring(allocator.apply(ringBytes));
      } catch (OutOfMemoryError e) {
        outOfMemory = true;
        return false;
      }
      synchronized (this) {
        // Check again, because another thread may have allocated the buffer in the meantime.
        if (ring == null) {
          ring = allocated;
        }
      }
      return true;
    }
  }

  /**
   * The ring buffer and hash index of one cache stripe (shard). Positions in the buffer are logical
   * offsets that keep increasing when the buffer wraps around. Position 0 marks a free slot in the
   * index.
   */
  private static final class Ring {
    private final ByteBuffer bytes;
    private final long[] positions;
    private final int[] hashes;
    private final int sets;

    /**
     * The position at which the next record is written. Positions start above 0, because 0 marks a
     * free index slot.
     */
    private long end;

    Ring(ByteBuffer bytes) {
      int size = bytes.capacity();
      this.bytes = bytes;
      this.sets = Math.max(1, Integer.highestOneBit(size / AVERAGE_RECORD_BYTES / WAYS));
      this.positions = new long[sets * WAYS];
      this.hashes = new int[sets * WAYS];
      this.end = size;
    }

    @Nullable Bytes find(Bytes key, int hash, long index, int maxBytes) {
      int slot = slotOf(key, hash);
      if (slot < 0) {
        return null;
      }
      int start = offset(positions[slot]);
      if (bytes.getLong(start + 8) > index || bytes.getInt(start + 4) > maxBytes) {
        return null;
      }
      byte[] record = new byte[bytes.getInt(start + 4)];
      bytes.get(start + HEADER_BYTES + key.size(), record);
      return Bytes.wrap(record);
    }

    void remove(Bytes key, int hash) {
      int slot = slotOf(key, hash);
      if (slot >= 0) {
        positions[slot] = 0;
      }
    }

    void add(Bytes key, int hash, Bytes record, long index) {
      if (slotOf(key, hash) >= 0) {
        // Another reader has already cached this record.
        return;
      }
      int size = HEADER_BYTES + key.size() + record.size();
      int remaining = bytes.capacity() - offset(end);
      if (remaining < size) {
        // Skip to the start of the buffer, because a record must be stored contiguously.
        end += remaining;
      }
      int start = offset(end);
      bytes.putInt(start, key.size()).putInt(start + 4, record.size()).putLong(start + 8, index);
      bytes
          .put(start + HEADER_BYTES, key.array())
          .put(start + HEADER_BYTES + key.size(), record.array());
      int slot = oldestSlot(hash);
      positions[slot] = end;
      hashes[slot] = hash;
      end += size;
    }

    private int slotOf(Bytes key, int hash) {
      int first = firstSlot(hash);
      for (int slot = first; slot < first + WAYS; slot++) {
        if (hashes[slot] == hash && isLive(positions[slot]) && hasKey(positions[slot], key)) {
          return slot;
        }
      }
      return -1;
    }

    private int oldestSlot(int hash) {
      int first = firstSlot(hash);
      int oldest = first;
      for (int slot = first + 1; slot < first + WAYS; slot++) {
        if (positions[slot] < positions[oldest]) {
          oldest = slot;
        }
      }
      return oldest;
    }

    private int firstSlot(int hash) {
      return (hash & (sets - 1)) * WAYS;
    }

    /** Returns whether the position refers to a record that has not been overwritten. */
    private boolean isLive(long position) {
      return position > 0 && position >= end - bytes.capacity();
    }

    private boolean hasKey(long position, Bytes key) {
      int start = offset(position);
      return bytes.getInt(start) == key.size() && sameBytes(start + HEADER_BYTES, key.array());
    }

    private boolean sameBytes(int start, byte[] key) {
      for (int i = 0; i < key.length; i++) {
        if (bytes.get(start + i) != key[i]) {
          return false;
        }
      }
      return true;
    }

    private int offset(long position) {
      return (int) (position % bytes.capacity());
    }
  }
}
