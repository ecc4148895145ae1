package io.quorate.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.SegmentAllocator;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ByteBufferGetStatus;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.FlushOptions;
import org.rocksdb.LevelMetaData;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.SstFileReader;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * A RocksDB database with one column family per {@link ColumnFamily}. The write-ahead log is
 * disabled, and flushes are atomic across column families, so after a crash the database reflects a
 * prefix of the written batches.
 *
 * <p>All access to native memory goes through {@link #use}. {@link #close} waits for calls in
 * progress and rejects new ones, so it is safe to close the store while other threads are reading.
 * Those threads get a {@link StateReplacedException}.
 */
public final class RocksStore implements StateReader, AutoCloseable {
  /**
   * The readahead size for long scans, which would otherwise issue a system call for every 4 KiB
   * block.
   */
  private static final long READ_AHEAD_BYTES = 256 << 10;

  /**
   * The number of tombstones from which a scan asks for a compaction, which costs it a few
   * milliseconds. It must also have passed {@link #TOMBSTONES_PER_RECORD} for each record.
   */
  static final int SLOW_SCAN_TOMBSTONES = 10_000;

  private static final int TOMBSTONES_PER_RECORD = 10;

  private static final long WRITE_STOP_POLL_NANOS = 1_000_000;

  /** The format of an empty state in every release. Only applying a log entry raises it. */
  private static final int INITIAL_FORMAT = 1;

  /** A range of keys. An empty end means that there is no upper bound. */
  private record KeyRange(Bytes start, Bytes end) {}

  private final Path directory;
  private final RocksOptions options;
  private final RocksDB db;
  private final Map<ColumnFamily, ColumnFamilyHandle> families;
  private final CompactionControl compactions;

  /**
   * The writes that have not been passed to RocksDB yet. Every read except a point lookup first
   * writes them to RocksDB. Guarded by the buffer's own monitor, which is acquired inside {@link
   * #use}.
   */
  private final WriteBuffer writeBuffer;

  /**
   * Whether the next batch must be written to RocksDB immediately, because a snapshot was taken or
   * a write failed. Guarded by the write buffer's monitor.
   */
  private boolean writeThrough;

  /**
   * Whether the write buffer contains only part of an entry because memory ran out. If so, its
   * contents must not be read or stored. Guarded by the write buffer's monitor.
   */
  private boolean hasPartialEntry;

  private final ParallelReader parallelReader = new ParallelReader();
  private final ReadOptions readLatest = new ReadOptions();
  private final ReadOptions readFlushed = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER);
  private final WriteOptions withoutWal = new WriteOptions().setDisableWAL(true);
  private final WriteOptions withoutStall =
      new WriteOptions().setDisableWAL(true).setNoSlowdown(true);
  private final FlushOptions blockingFlush =
      new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true);

  /**
   * Held in shared mode for every database access, and exclusively by {@link #close}. It is
   * reentrant, because a scan's visitor may issue further reads.
   */
  private final ReentrantReadWriteLock lifecycle = new ReentrantReadWriteLock();

  /** Whether the database has been closed. Guarded by {@link #lifecycle}. */
  private boolean closed;

  /**
   * Whether the store has started to close. Long scans check this flag and abort, because they
   * would otherwise delay the close and block all other callers.
   */
  private volatile boolean closing;

  /** The snapshots that are still open. Guarded by the set's own monitor. */
  private final Set<Snapshot> snapshots = new HashSet<>();

  /**
   * The options of the manual compactions in progress, kept so that closing can cancel them.
   * Guarded by its own monitor.
   */
  private final Set<CompactRangeOptions> manualCompactions = new HashSet<>();

  /** For each column family, the latest scanned range that consisted mostly of tombstones. */
  private final Map<ColumnFamily, KeyRange> deletedRanges = new ConcurrentHashMap<>();

  private RocksStore(
      Path directory,
      RocksOptions options,
      RocksDB db,
      Map<ColumnFamily, ColumnFamilyHandle> families,
      List<ColumnFamily> suspended) {
    this.directory = directory;
    this.options = options;
    this.db = db;
    this.families = families;
    this.compactions = new CompactionControl(this, suspended);
    var familyIds = new EnumMap<ColumnFamily, Integer>(ColumnFamily.class);
    families.forEach((columnFamily, family) -> familyIds.put(columnFamily, family.getID()));
    this.writeBuffer = new WriteBuffer(familyIds);
  }

  /** Creates an empty database in a directory that must not exist. */
  static RocksStore create(Path directory, StoreOptions options) {
    RocksStore store = open(directory, options, Mode.CREATE);
    try {
      store.writeFormat();
      return store;
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /**
   * Opens an existing database.
   *
   * @throws CorruptStateException if files are missing or corrupt
   * @throws UnknownFormatException if the database was written in a newer format
   */
  public static RocksStore open(Path directory, StoreOptions options) {
    return checkFormat(open(directory, options, Mode.WRITE));
  }

  /** Opens an existing database without modifying its files. */
  public static RocksStore openReadOnly(Path directory) {
    return checkFormat(open(directory, StoreOptions.SMALL, Mode.READ));
  }

  private enum Mode {
    CREATE,
    WRITE,
    READ
  }

  private static RocksStore open(Path directory, StoreOptions storeOptions, Mode mode) {
    if (mode != Mode.CREATE) {
      checkColumnFamilies(directory);
    }
    var options = new RocksOptions(storeOptions);
    try {
      boolean create = mode == Mode.CREATE;
      options
          .db()
          .setCreateIfMissing(create)
          .setCreateMissingColumnFamilies(create)
          .setErrorIfExists(create);
      List<ColumnFamily> suspended = CompactionControl.suspendedAtOpen(directory);
      suspended.forEach(family -> options.family(family).setDisableAutoCompactions(true));
      var descriptors = new ArrayList<ColumnFamilyDescriptor>();
      for (ColumnFamily columnFamily : ColumnFamily.values()) {
        descriptors.add(
            new ColumnFamilyDescriptor(columnFamily.familyName(), options.family(columnFamily)));
      }
      // RocksDB requires the default column family, which stays empty. Closing the database
      // closes its handle.
      descriptors.add(
          new ColumnFamilyDescriptor(
              RocksDB.DEFAULT_COLUMN_FAMILY, options.family(ColumnFamily.META)));
      var handles = new ArrayList<ColumnFamilyHandle>();
      RocksDB db =
          mode == Mode.READ
              ? RocksDB.openReadOnly(options.db(), directory.toString(), descriptors, handles)
              : RocksDB.open(options.db(), directory.toString(), descriptors, handles);
      var families = new EnumMap<ColumnFamily, ColumnFamilyHandle>(ColumnFamily.class);
      var opened = handles.iterator();
      for (ColumnFamily columnFamily : ColumnFamily.values()) {
        families.put(columnFamily, opened.next());
      }
      return new RocksStore(directory, options, db, families, suspended);
    } catch (RocksDBException e) {
      options.close();
      throw StorageErrors.of("opening " + directory, e);
    }
  }

  /**
   * Refuses a database with an unknown column family. RocksDB would ignore that family in read-only
   * mode, and otherwise fail before the format can be read, which would be mistaken for damage.
   */
  private static void checkColumnFamilies(Path directory) {
    RocksLibrary.load();
    try (var options = new Options()) {
      for (byte[] name : RocksDB.listColumnFamilies(options, directory.toString())) {
        if (!Arrays.equals(name, RocksDB.DEFAULT_COLUMN_FAMILY)
            && Arrays.stream(ColumnFamily.values())
                .noneMatch(known -> Arrays.equals(name, known.familyName()))) {
          throw new UnknownFormatException(
              "%s has the unknown column family \"%s\""
                  .formatted(directory, new String(name, StandardCharsets.UTF_8)));
        }
      }
    } catch (RocksDBException e) {
      throw StorageErrors.of("opening " + directory, e);
    }
  }

  private static RocksStore checkFormat(RocksStore store) {
    try {
      int found = store.format();
      if (found > Entry.VERSION) {
        throw new UnknownFormatException(store.directory.toString(), found, Entry.VERSION);
      }
      return store;
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /**
   * Returns the format of the state, which is the highest version among the applied log entries. It
   * does not depend on the release, so a node that can apply a log can also read its snapshots.
   */
  public int format() {
    Bytes stored = get(ColumnFamily.META, Keyspace.FORMAT_KEY);
    if (stored == null) {
      throw new CorruptStateException(directory + " has no format version");
    }
    return ByteBuffer.wrap(stored.array()).getInt();
  }

  private void writeFormat() {
    use(
        "writing the format version to " + directory,
        database -> {
          byte[] format = ByteBuffer.allocate(4).putInt(INITIAL_FORMAT).array();
          database.put(family(ColumnFamily.META), withoutWal, Keyspace.FORMAT_KEY.array(), format);
          return null;
        });
    flush();
  }

  /** Returns the directory that contains the database files. */
  public Path directory() {
    return directory;
  }

  /** An operation on the database, during which the database cannot be closed. */
  interface DatabaseOperation<T> {
    T run(RocksDB db) throws RocksDBException;
  }

  <T extends @Nullable Object> T use(String description, DatabaseOperation<T> operation) {
    var lock = lifecycle.readLock();
    lock.lock();
    try {
      if (closed) {
        throw closedException();
      }
      return operation.run(db);
    } catch (RocksDBException e) {
      throw StorageErrors.of(description, e);
    } finally {
      lock.unlock();
    }
  }

  boolean isClosing() {
    return closing;
  }

  private StateReplacedException closedException() {
    return new StateReplacedException(
        "the state in " + directory.getFileName() + " has been closed");
  }

  ColumnFamilyHandle family(ColumnFamily columnFamily) {
    return Objects.requireNonNull(families.get(columnFamily));
  }

  /**
   * Reads a record from the latest state. Only the thread that writes batches may rely on the
   * result.
   */
  @Override
  public @Nullable Bytes get(ColumnFamily columnFamily, Bytes key) {
    return use(
        "reading",
        database -> {
          synchronized (writeBuffer) {
            if (columnFamily.digested()) {
              WriteBuffer.Found found = writeBuffer.find(columnFamily, key);
              if (found != null) {
                return found.value();
              }
            } else {
              // The write buffer does not index this column family, so pass its writes to RocksDB
              // before reading. Such reads are rare.
              drainWriteBuffer(database);
            }
          }
          return get(columnFamily, key, readLatest);
        });
  }

  /**
   * Reads up to {@code length} leading bytes of several records from the latest state, in parallel.
   * Only the thread that writes batches may rely on the result.
   *
   * @param columnFamily a column family that is covered by the digest
   * @return the results in the order of the keys, with null for each missing key
   */
  List<@Nullable RecordHead> getHeads(ColumnFamily columnFamily, List<Bytes> keys, int length) {
    // Return early, because RocksDB's multiGet rejects an empty list of keys.
    if (keys.isEmpty()) {
      return new ArrayList<>();
    }
    return use(
        "reading",
        database -> {
          // Look in the write buffer first, because another thread may pass it to RocksDB.
          var buffered = new ArrayList<WriteBuffer.@Nullable Found>(keys.size());
          synchronized (writeBuffer) {
            keys.forEach(key -> buffered.add(writeBuffer.find(columnFamily, key)));
          }
          List<@Nullable RecordHead> heads =
              parallelReader.<@Nullable RecordHead>read(
                  keys, slice -> multiGetHeads(database, columnFamily, slice, length));
          for (int i = 0; i < keys.size(); i++) {
            WriteBuffer.Found found = buffered.get(i);
            if (found != null) {
              Bytes value = found.value();
              heads.set(i, value == null ? null : new RecordHead(value.head(length), value.size()));
            }
          }
          return heads;
        });
  }

  /**
   * Uses direct buffers, because only that form of multiGet truncates values and reports errors.
   */
  private List<@Nullable RecordHead> multiGetHeads(
      RocksDB database, ColumnFamily columnFamily, List<Bytes> keys, int length) {
    try (Arena arena = Arena.ofConfined()) {
      long bytes = keys.stream().mapToLong(key -> (long) key.size() + length).sum();
      var memory = SegmentAllocator.slicingAllocator(arena.allocate(bytes));
      var names = new ArrayList<ByteBuffer>(keys.size());
      var values = new ArrayList<ByteBuffer>(keys.size());
      for (Bytes key : keys) {
        names.add(memory.allocate(key.size()).asByteBuffer().put(0, key.array()));
        values.add(memory.allocate(length).asByteBuffer());
      }
      var heads = new ArrayList<@Nullable RecordHead>(keys.size());
      for (ByteBufferGetStatus result :
          database.multiGetByteBuffers(
              readLatest, Collections.nCopies(keys.size(), family(columnFamily)), names, values)) {
        switch (result.status.getCode()) {
          case Ok -> {
            byte[] head = new byte[Math.min(length, result.requiredSize)];
            result.value.get(0, head);
            heads.add(new RecordHead(Bytes.wrap(head), result.requiredSize));
          }
          case NotFound -> heads.add(null);
          default -> throw new RocksDBException(result.status);
        }
      }
      return heads;
    } catch (RocksDBException e) {
      throw StorageErrors.of("reading", e);
    }
  }

  /** Reads a record from flushed data only, which is what would survive a crash now. */
  public @Nullable Bytes getFlushed(ColumnFamily columnFamily, Bytes key) {
    return get(columnFamily, key, readFlushed);
  }

  /** Scans a key range in the latest data, rather than in a snapshot. */
  @Override
  public void scan(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    var _ = scanLatest(columnFamily, start, end, false, visitor);
  }

  @Override
  public void scanDescending(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    var _ = scanLatest(columnFamily, start, end, true, visitor);
  }

  /** Scans a key range in the latest data, and returns the number of tombstones that it passed. */
  long scanLatest(
      ColumnFamily columnFamily, Bytes start, Bytes end, boolean descending, Visitor visitor) {
    use("scanning", this::drainWriteBuffer);
    return scan(columnFamily, start, end, null, true, descending, visitor);
  }

  /**
   * Scans the latest state without filling the block cache, so that a long scan does not evict
   * blocks that other readers need.
   */
  public void scanOnce(ColumnFamily columnFamily, Bytes start, Bytes end, Visitor visitor) {
    use("scanning", this::drainWriteBuffer);
    scan(columnFamily, start, end, null, false, false, visitor);
  }

  @Nullable Bytes get(ColumnFamily columnFamily, Bytes key, ReadOptions options) {
    return use(
        "reading",
        database -> {
          byte[] value = database.get(family(columnFamily), options, key.array());
          return value == null ? null : Bytes.wrap(value);
        });
  }

  List<@Nullable Bytes> getAll(ColumnFamily columnFamily, List<Bytes> keys, ReadOptions options) {
    // Return early, because RocksDB's multiGet rejects an empty list of keys.
    if (keys.isEmpty()) {
      return new ArrayList<>();
    }
    return use(
        "reading",
        database -> {
          var names = new ArrayList<byte[]>(keys.size());
          keys.forEach(key -> names.add(key.array()));
          List<byte[]> values =
              database.multiGetAsList(
                  options, Collections.nCopies(keys.size(), family(columnFamily)), names);
          var found = new ArrayList<@Nullable Bytes>(keys.size());
          for (int i = 0; i < values.size(); i++) {
            byte @Nullable [] value = values.get(i);
            // RocksDB's multiGet returns null for both a missing key and a failed read. Read the
            // key again with get, which throws if the read fails.
            found.add(value == null ? get(columnFamily, keys.get(i), options) : Bytes.wrap(value));
          }
          return found;
        });
  }

  /** Scans a key range, and returns the number of tombstones that it passed. */
  @CanIgnoreReturnValue
  long scan(
      ColumnFamily columnFamily,
      Bytes start,
      Bytes end,
      org.rocksdb.@Nullable Snapshot snapshot,
      boolean fillCache,
      boolean descending,
      Visitor visitor) {
    return use(
        "scanning",
        database -> {
          try (var options = new ReadOptions().setFillCache(fillCache);
              var lower = descending && !start.isEmpty() ? new Slice(start.array()) : null;
              var upper = end.isEmpty() ? null : new Slice(end.array())) {
            if (!fillCache) {
              options.setReadaheadSize(READ_AHEAD_BYTES);
            }
            if (snapshot != null) {
              options.setSnapshot(snapshot);
            }
            if (lower != null) {
              options.setIterateLowerBound(lower);
            }
            if (upper != null) {
              options.setIterateUpperBound(upper);
            }
            try (var rows = database.newIterator(family(columnFamily), options)) {
              var value = new IteratorValue(rows);
              long skippedBefore = skippedTombstones(database);
              long records = 0;
              var covered = new KeyRange(start, end);
              if (descending) {
                rows.seekToLast();
              } else {
                rows.seek(start.array());
              }
              while (rows.isValid()) {
                if (closing) {
                  throw closedException();
                }
                records++;
                Bytes key = value.key();
                if (!visitor.visit(key, value)) {
                  covered = descending ? new KeyRange(key, end) : new KeyRange(start, key);
                  break;
                }
                if (descending) {
                  rows.prev();
                } else {
                  rows.next();
                }
              }
              rows.status();
              long skipped = skippedTombstones(database) - skippedBefore;
              if (skipped >= Math.max(SLOW_SCAN_TOMBSTONES, TOMBSTONES_PER_RECORD * records)) {
                deletedRanges.put(columnFamily, covered);
              }
              return skipped;
            }
          }
        });
  }

  /**
   * Returns the number of tombstones that iterators have passed on the current native thread. If a
   * visitor scans too, or moves to another carrier thread, a range is at worst compacted in vain.
   */
  private static long skippedTombstones(RocksDB database) {
    return database.getPerfContext().getInternalDeleteSkippedCount();
  }

  /**
   * The record at an iterator's position. Small keys and values are copied through the buffer,
   * because allocating an array from native code takes longer than the additional copy.
   */
  private static final class IteratorValue implements Value {
    private final RocksIterator rows;
    private final byte[] buffer = new byte[512];

    /** The size of the value whose start is in the buffer, or -1 if it has not been read yet. */
    private int valueSize;

    IteratorValue(RocksIterator rows) {
      this.rows = rows;
    }

    /** Returns the key, and must be called first at each position. */
    Bytes key() {
      valueSize = -1;
      int size = rows.key(buffer);
      return Bytes.wrap(size <= buffer.length ? Arrays.copyOf(buffer, size) : rows.key());
    }

    @Override
    public int size() {
      if (valueSize < 0) {
        valueSize = rows.value(buffer);
      }
      return valueSize;
    }

    @Override
    public Bytes bytes() {
      return head(size());
    }

    @Override
    public void copyTo(byte[] target) {
      rows.value(target);
    }

    @Override
    public Bytes head(int length) {
      int size = Math.min(length, size());
      if (size <= buffer.length) {
        return Bytes.wrap(Arrays.copyOf(buffer, size));
      }
      byte[] head = new byte[size];
      rows.value(head);
      return Bytes.wrap(head);
    }
  }

  /**
   * Writes a batch atomically. The data stays in memory until the next flush. Unless a reader needs
   * the latest state, the batch is buffered and passed to RocksDB together with later batches.
   *
   * @return the total size of the batch's keys and values, in bytes
   */
  public long write(Batch batch) {
    return use(
        "writing a batch",
        database -> {
          synchronized (writeBuffer) {
            checkNoPartialEntry();
            if (batch.bypassesBuffer()) {
              drainWriteBuffer(database);
              try (var writes = new WriteBatch()) {
                long bytes = batch.moveTo(writes);
                write(database, writes);
                return bytes;
              }
            }
            boolean writeImmediately = writeThrough || batch.isLarge();
            if (writeImmediately || writeBuffer.isFull()) {
              drainWriteBuffer(database);
            }
            hasPartialEntry = true;
            long bytes = batch.moveTo(writeBuffer);
            hasPartialEntry = false;
            if (writeImmediately) {
              try {
                write(database);
              } finally {
                // Discard the writes even on failure, because the caller then gets the exception.
                writeBuffer.clear();
              }
              writeThrough = false;
            }
            return bytes;
          }
        });
  }

  /** Stores a record that is not part of any batch, or deletes it if the value is null. */
  void writeUnbatched(ColumnFamily columnFamily, Bytes key, @Nullable Bytes value) {
    use(
        "writing a record",
        database -> {
          try (var writes = new WriteBatch()) {
            if (value == null) {
              writes.delete(family(columnFamily), key.array());
            } else {
              writes.put(family(columnFamily), key.array(), value.array());
            }
            write(database, writes);
          }
          return null;
        });
  }

  /** Buffers a tombstone that is not part of any batch. Returns false if the disk is full. */
  boolean tryDelete(ColumnFamily columnFamily, Bytes key) {
    try {
      return use(
          "writing a batch",
          database -> {
            synchronized (writeBuffer) {
              if (writeBuffer.isFull()) {
                drainWriteBuffer(database);
              }
              writeBuffer.delete(columnFamily, key);
              return true;
            }
          });
    } catch (StorageFullException e) {
      return false;
    }
  }

  /**
   * Passes the buffered writes to RocksDB. If RocksDB returns an error, the writes remain buffered
   * for a later attempt.
   */
  private @Nullable Void drainWriteBuffer(RocksDB database) throws RocksDBException {
    synchronized (writeBuffer) {
      checkNoPartialEntry();
      if (!writeBuffer.isEmpty()) {
        try {
          write(database);
        } catch (RocksDBException e) {
          // Make the next write go to RocksDB immediately, so that it reports the error too.
          writeThrough = true;
          throw e;
        }
        writeBuffer.clear();
      }
    }
    return null;
  }

  private void checkNoPartialEntry() {
    if (hasPartialEntry) {
      throw new IllegalStateException(
          "the write buffer contains a partial log entry; the state must be recovered from the"
              + " log");
    }
  }

  private void write(RocksDB database) throws RocksDBException {
    try (var writes = new WriteBatch(writeBuffer.toWriteBatch())) {
      write(database, writes);
    }
  }

  /**
   * Writes a batch, and waits for the end of a write stop outside RocksDB. If the flush that a
   * write waits for runs out of space, RocksDB would block that write until space is freed, and the
   * node could neither release its ballast nor shut down. A new attempt reports the error instead.
   */
  private void write(RocksDB database, WriteBatch writes) throws RocksDBException {
    while (!tryWrite(database, writes)) {
      if (database.getLongProperty("rocksdb.is-write-stopped") == 0) {
        // Writes are only being slowed down.
        database.write(withoutWal, writes);
        return;
      }
      LockSupport.parkNanos(WRITE_STOP_POLL_NANOS);
    }
  }

  /** Writes a batch, or returns false if RocksDB would have to delay it. */
  private boolean tryWrite(RocksDB database, WriteBatch writes) throws RocksDBException {
    try {
      database.write(withoutStall, writes);
      return true;
    } catch (RocksDBException e) {
      if (isIncomplete(e)) {
        return false;
      }
      throw e;
    }
  }

  private static boolean isIncomplete(RocksDBException e) {
    return e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete;
  }

  /**
   * Flushes the writes made before this call. If another flush is in progress, whether started by
   * RocksDB or by a caller, this method may return before all of them are durable. RocksDB
   * sometimes mistakes the end of the other flush for the end of this one, because {@code
   * DBImpl::AtomicFlushMemTables} compares the memtables of one column family with the memtable ID
   * of another. Use {@link #getFlushed} to check the progress, and call this method again to keep
   * waiting.
   */
  public void flush() {
    use(
        "flushing",
        database -> {
          drainWriteBuffer(database);
          database.flush(blockingFlush, List.copyOf(families.values()));
          return null;
        });
  }

  public CompactionControl compactions() {
    return compactions;
  }

  /** Compacts a whole column family. Returns false if that was aborted for lack of space. */
  boolean compact(ColumnFamily columnFamily) {
    return use(
        "compacting files",
        database -> {
          try (var options = new CompactRangeOptions()) {
            options.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
            var all = new KeyRange(Bytes.EMPTY, Bytes.EMPTY);
            return compactRange(database, family(columnFamily), all, options);
          }
        });
  }

  /**
   * Deletes the files of a column family that contain only keys below {@code end}. Keys at or above
   * {@code end} are not affected. Keys below it must not be read afterward, even through a
   * snapshot, because only some of them remain. The call is cheap if there is no such file.
   */
  public void dropFiles(ColumnFamily columnFamily, Bytes end) {
    use(
        "dropping files",
        database -> {
          database.deleteFilesInRanges(
              family(columnFamily),
              Arrays.asList(new byte[0], end.array()),
              /* includeEnd= */ false);
          return null;
        });
  }

  /**
   * Moves the files that contain keys below {@code end} out of level 0. RocksDB leaves a few files
   * there, and {@link #dropFiles} ignores that level. If keys are written in increasing order, the
   * files do not overlap and are moved without being rewritten.
   */
  public void moveOutOfLevel0(ColumnFamily columnFamily, Bytes end) {
    compact(columnFamily, Bytes.EMPTY, end);
  }

  /** Compacts the files that contain keys between two bounds, whatever the free disk space. */
  public void compact(ColumnFamily columnFamily, Bytes start, Bytes end) {
    use(
        "compacting files",
        database -> {
          try (var options = new CompactRangeOptions()) {
            var range = new KeyRange(start, end);
            return compactRange(database, family(columnFamily), range, options);
          }
        });
  }

  /**
   * Fully compacts each column family that has a large compaction backlog, as after a bulk import,
   * so that most of the resulting files remain unchanged. Skips a column family whose compactions
   * are suspended. This is slow, but closing the store cancels it.
   */
  public void compactIfBacklogged() {
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      use("compacting files", database -> compactIfBacklogged(database, columnFamily));
    }
  }

  private @Nullable Void compactIfBacklogged(RocksDB database, ColumnFamily columnFamily)
      throws RocksDBException {
    ColumnFamilyHandle family = family(columnFamily);
    var levels = database.getColumnFamilyMetaData(family).levels();
    long totalBytes = levels.stream().mapToLong(LevelMetaData::size).sum();
    // Estimate the compaction backlog as all of level 0 plus RocksDB's pending bytes. RocksDB
    // keeps at most 10% of the data above the last level.
    long pendingBytes =
        levels.getFirst().size()
            + database.getLongProperty(family, "rocksdb.estimate-pending-compaction-bytes");
    if (pendingBytes <= totalBytes / 16 || compactions.isSuspended(columnFamily)) {
      return null;
    }
    try (var options = new CompactRangeOptions()) {
      compactRange(database, family, new KeyRange(Bytes.EMPTY, Bytes.EMPTY), options);
    }
    return null;
  }

  /** Returns whether {@link #compactDeletedRanges} has work to do. */
  public boolean hasDeletedRanges() {
    return !deletedRanges.isEmpty();
  }

  /**
   * Removes the tombstones from the ranges in which they have slowed down a scan, as at the head of
   * a queue. RocksDB compacts a level only when it is full, and tombstones are so small that
   * millions of them fit. Skips a range if the disk has no room for the compaction. This is slow,
   * but closing the store cancels it.
   */
  public void compactDeletedRanges() {
    for (ColumnFamily columnFamily : deletedRanges.keySet()) {
      use("compacting files", database -> compactDeletedRange(database, columnFamily));
    }
  }

  private @Nullable Void compactDeletedRange(RocksDB database, ColumnFamily columnFamily)
      throws RocksDBException {
    ColumnFamilyHandle family = family(columnFamily);
    KeyRange range = deletedRanges.get(columnFamily);
    try (var options = new CompactRangeOptions()) {
      if (range != null && !compactions.isSuspended(columnFamily)) {
        // The last level keeps the tombstones that a snapshot needed when they arrived there.
        options.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
        drainWriteBuffer(database);
        compactRange(database, family, range, options);
      }
    } finally {
      // Also forget what scans have reported during the compaction.
      deletedRanges.remove(columnFamily);
    }
    return null;
  }

  void cancelManualCompactions() {
    synchronized (manualCompactions) {
      manualCompactions.forEach(compaction -> compaction.setCanceled(true));
    }
  }

  /**
   * Runs a manual compaction, which {@link #close} cancels. Returns false if it was aborted for
   * lack of space.
   */
  private boolean compactRange(
      RocksDB database, ColumnFamilyHandle family, KeyRange range, CompactRangeOptions options)
      throws RocksDBException {
    options.setExclusiveManualCompaction(false);
    // Without this call, a later cancellation has no effect. See
    // findings/rocksjava-ignores-the-first-cancellation.sh.
    options.setCanceled(false);
    synchronized (manualCompactions) {
      manualCompactions.add(options);
    }
    try {
      if (!closing) {
        database.compactRange(family, range.start().array(), range.end().array(), options);
      }
      return true;
    } catch (RocksDBException e) {
      if (closing) {
        throw closedException();
      }
      if (isIncomplete(e)) {
        return false;
      }
      throw e;
    } finally {
      synchronized (manualCompactions) {
        manualCompactions.remove(options);
      }
    }
  }

  /**
   * Returns a snapshot of the current state. The caller must close it, because it prevents old
   * record versions from being removed.
   */
  public Snapshot snapshot() {
    return use(
        "taking a snapshot",
        database -> {
          synchronized (writeBuffer) {
            writeThrough = true;
            drainWriteBuffer(database);
          }
          var snapshot = new Snapshot(this, Objects.requireNonNull(database.getSnapshot()));
          synchronized (snapshots) {
            snapshots.add(snapshot);
          }
          return snapshot;
        });
  }

  /** Returns the number of open snapshots. */
  public int openSnapshots() {
    synchronized (snapshots) {
      return snapshots.size();
    }
  }

  /** Releases the native snapshot, unless it has already been released. */
  void release(Snapshot snapshot) {
    var lock = lifecycle.readLock();
    lock.lock();
    try {
      boolean wasOpen;
      synchronized (snapshots) {
        wasOpen = snapshots.remove(snapshot);
      }
      if (wasOpen) {
        snapshot.free(db);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Creates hard links to the files of the current state in a directory that must not exist. */
  void linkFiles(Path target) {
    use(
        "creating a snapshot in " + target,
        database -> {
          drainWriteBuffer(database);
          try (var checkpoint = Checkpoint.create(database)) {
            checkpoint.createCheckpoint(target.toString());
          }
          return null;
        });
  }

  /**
   * Reads every data file and verifies its checksums. This takes seconds per gigabyte, but delays
   * closing by at most one file.
   *
   * @throws CorruptStateException if a file is corrupt; the exception names the first such file
   */
  public void verifyChecksums() {
    liveFiles().forEach(this::verifyChecksums);
  }

  /**
   * Verifies the checksums of one of the {@link #liveFiles}. Does nothing if compaction has removed
   * the file.
   */
  public void verifyChecksums(Path file) {
    use("verifying " + file.getFileName(), database -> verify(file));
  }

  public List<Path> liveFiles() {
    return use(
        "listing files",
        database -> {
          var files = new ArrayList<Path>();
          for (LiveFileMetaData file : database.getLiveFilesMetaData()) {
            files.add(directory.resolve(file.fileName().substring(1)));
          }
          return files;
        });
  }

  private boolean verify(Path file) throws RocksDBException {
    try (var forFiles = options.forSstFiles();
        var reader = new SstFileReader(forFiles)) {
      reader.open(file.toString());
      reader.verifyChecksum();
      return true;
    } catch (RocksDBException e) {
      // Ignore the error if compaction has removed the file since it was listed.
      if (Files.notExists(file) && !liveFiles().contains(file)) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Returns whether an SST file belongs to the given column family. Returns false if the file
   * cannot be read.
   */
  public static boolean isTableOf(ColumnFamily columnFamily, Path file) {
    RocksLibrary.load();
    try (var options = new Options();
        var reader = new SstFileReader(options)) {
      reader.open(file.toString());
      return Arrays.equals(
          reader.getTableProperties().getColumnFamilyName(), columnFamily.familyName());
    } catch (RocksDBException e) {
      return false;
    }
  }

  /** Returns the estimated number of records in a column family. */
  public long estimateRecords(ColumnFamily columnFamily) {
    return use(
        "reading a property",
        database -> {
          synchronized (writeBuffer) {
            return database.getLongProperty(family(columnFamily), "rocksdb.estimate-num-keys")
                + writeBuffer.newRecords(columnFamily);
          }
        });
  }

  /** Returns the total size of the files in the database directory, in bytes. */
  public long diskBytes() {
    return use(
        "measuring files",
        database -> {
          long bytes = 0;
          try (var files = Files.list(directory)) {
            for (Path file : files.toList()) {
              bytes += size(file);
            }
          } catch (IOException e) {
            throw StorageErrors.of("measuring " + directory, e);
          }
          return bytes;
        });
  }

  /** Returns the total size of the files of a column family, in bytes. */
  public long diskBytes(ColumnFamily columnFamily) {
    return use(
        "reading a property",
        database -> database.getLongProperty(family(columnFamily), "rocksdb.total-sst-files-size"));
  }

  /** Returns the size of a file, or 0 if compaction has just removed it. */
  private static long size(Path file) throws IOException {
    try {
      return Files.size(file);
    } catch (NoSuchFileException e) {
      return 0;
    }
  }

  /**
   * Closes the database after waiting for calls in progress, and rejects later calls. Unflushed
   * writes are discarded. Idempotent.
   */
  @Override
  public void close() {
    closing = true;
    cancelManualCompactions();
    var lock = lifecycle.writeLock();
    lock.lock();
    try {
      if (closed) {
        return;
      }
      closed = true;
      parallelReader.close();
      synchronized (snapshots) {
        for (Snapshot snapshot : snapshots) {
          snapshot.free(db);
        }
        snapshots.clear();
      }
      families.values().forEach(ColumnFamilyHandle::close);
      db.close();
      readLatest.close();
      readFlushed.close();
      withoutWal.close();
      withoutStall.close();
      blockingFlush.close();
      options.close();
    } finally {
      lock.unlock();
    }
  }
}
