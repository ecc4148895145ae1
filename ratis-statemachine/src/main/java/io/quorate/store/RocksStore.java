package io.quorate.store;

import io.quorate.command.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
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
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * One RocksDB database with a column family for each {@link ColumnFamily}, no write-ahead log, and
 * flushes that are atomic over all of them: after a crash it is as some batch left it.
 *
 * <p>Every use of native memory happens inside {@link #use}, which {@link #close} waits for and
 * then refuses. So closing while others still read is safe; they get {@link
 * StateReplacedException}.
 */
public final class RocksStore implements StateReader, AutoCloseable {
  /** Of a long scan, which would otherwise ask the kernel for each block of 4 KiB. */
  private static final long READ_AHEAD_BYTES = 256 << 10;

  private final Path directory;
  private final RocksOptions options;
  private final RocksDB db;
  private final ColumnFamilyHandle unused;
  private final Map<ColumnFamily, ColumnFamilyHandle> families;

  /**
   * Guarded by itself, taken inside {@link #use}. Everything that reads more than single records
   * has it written first.
   */
  private final WriteBuffer backlog;

  /**
   * The next batch is written as it comes: somebody looks at the state, or writing has failed.
   * Guarded by backlog.
   */
  private boolean atOnce;

  /**
   * An entry is in the backlog in part, for want of memory: nothing of it may be seen or stored.
   * Guarded by backlog.
   */
  private boolean torn;

  private final ReadOptions readLatest = new ReadOptions();
  private final ReadOptions readFlushed = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER);
  private final WriteOptions withoutLog = new WriteOptions().setDisableWAL(true);
  private final FlushOptions waiting =
      new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true);

  /**
   * Shared by uses, exclusive for close. Re-entrant, because a visitor of a scan may read again.
   */
  private final ReentrantReadWriteLock lifecycle = new ReentrantReadWriteLock();

  private boolean closed; // guarded by lifecycle

  /** Who closes waits for uses, and others wait for who closes: long scans end now. */
  private volatile boolean closing;

  private final Set<Snapshot> snapshots = new HashSet<>(); // guarded by itself

  /** Of long merges under way. Guarded by itself. */
  private final Set<CompactRangeOptions> merges = new HashSet<>();

  private RocksStore(
      Path directory,
      RocksOptions options,
      RocksDB db,
      ColumnFamilyHandle unused,
      Map<ColumnFamily, ColumnFamilyHandle> families) {
    this.directory = directory;
    this.options = options;
    this.db = db;
    this.unused = unused;
    this.families = families;
    var familyIds = new EnumMap<ColumnFamily, Integer>(ColumnFamily.class);
    families.forEach((space, family) -> familyIds.put(space, family.getID()));
    this.backlog = new WriteBuffer(familyIds);
  }

  /** Makes an empty database in a directory that does not exist. */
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
   * Opens a database that exists.
   *
   * @throws CorruptStateException files are missing or damaged
   * @throws UnknownFormatException a newer program wrote it
   */
  public static RocksStore open(Path directory, StoreOptions options) {
    RocksStore store = checked(open(directory, options, Mode.WRITE));
    try {
      store.raiseFormat();
      return store;
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /** Leaves the files alone. */
  public static RocksStore openReadOnly(Path directory) {
    return checked(open(directory, StoreOptions.SMALL, Mode.READ));
  }

  private enum Mode {
    CREATE,
    WRITE,
    READ
  }

  private static RocksStore open(Path directory, StoreOptions storeOptions, Mode mode) {
    var options = new RocksOptions(storeOptions);
    try {
      boolean create = mode == Mode.CREATE;
      options
          .db()
          .setCreateIfMissing(create)
          .setCreateMissingColumnFamilies(mode != Mode.READ) // an older program knew fewer
          .setErrorIfExists(create);
      var descriptors = new ArrayList<ColumnFamilyDescriptor>();
      descriptors.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, options.unused()));
      Set<ColumnFamily> there =
          mode == Mode.READ ? spacesOf(directory) : EnumSet.allOf(ColumnFamily.class);
      for (ColumnFamily space : there) {
        descriptors.add(new ColumnFamilyDescriptor(space.familyName(), options.family(space)));
      }
      var handles = new ArrayList<ColumnFamilyHandle>();
      RocksDB db =
          mode == Mode.READ
              ? RocksDB.openReadOnly(options.db(), directory.toString(), descriptors, handles)
              : RocksDB.open(options.db(), directory.toString(), descriptors, handles);
      var families = new EnumMap<ColumnFamily, ColumnFamilyHandle>(ColumnFamily.class);
      var opened = handles.iterator();
      ColumnFamilyHandle unused = opened.next();
      for (ColumnFamily space :
          ColumnFamily.values()) { // the unused one is empty, as is what is not there
        families.put(space, there.contains(space) ? opened.next() : unused);
      }
      return new RocksStore(directory, options, db, unused, families);
    } catch (RocksDBException e) {
      options.close();
      throw StorageErrors.of("opening " + directory, e);
    }
  }

  private static Set<ColumnFamily> spacesOf(Path directory) throws RocksDBException {
    try (var options = new Options()) {
      var names =
          RocksDB.listColumnFamilies(options, directory.toString()).stream()
              .map(name -> new String(name, StandardCharsets.US_ASCII))
              .toList();
      return Arrays.stream(ColumnFamily.values())
          .filter(
              space -> names.contains(new String(space.familyName(), StandardCharsets.US_ASCII)))
          .collect(Collectors.toCollection(() -> EnumSet.noneOf(ColumnFamily.class)));
    }
  }

  private static RocksStore checked(RocksStore store) {
    try {
      int found = store.format();
      if (found > Keyspace.FORMAT) {
        throw new UnknownFormatException(store.directory.toString(), found, Keyspace.FORMAT);
      }
      return store;
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /**
   * Before anything of today's format is written: an older program must not take it for its own.
   * What an older one wrote needs no rewriting, it is read as it is.
   */
  private void raiseFormat() {
    if (format() < Keyspace.FORMAT) {
      writeFormat();
    }
  }

  private int format() {
    Bytes stored = get(ColumnFamily.META, Keyspace.FORMAT_KEY);
    if (stored == null) {
      throw new CorruptStateException(directory + " has no format version");
    }
    return ByteBuffer.wrap(stored.array()).getInt();
  }

  private void writeFormat() {
    use(
        "writing the format version to " + directory,
        open -> {
          byte[] format = ByteBuffer.allocate(4).putInt(Keyspace.FORMAT).array();
          open.put(family(ColumnFamily.META), withoutLog, Keyspace.FORMAT_KEY.array(), format);
          return null;
        });
    flush();
  }

  /** The folder of its files. */
  public Path directory() {
    return directory;
  }

  /** Something that happens while the database cannot be closed. */
  interface Use<T> {
    T in(RocksDB db) throws RocksDBException;
  }

  <T extends @Nullable Object> T use(String doing, Use<T> use) {
    var lock = lifecycle.readLock();
    lock.lock();
    try {
      if (closed) {
        throw closed();
      }
      return use.in(db);
    } catch (RocksDBException e) {
      throw StorageErrors.of(doing, e);
    } finally {
      lock.unlock();
    }
  }

  private StateReplacedException closed() {
    return new StateReplacedException(
        "the state in " + directory.getFileName() + " has been closed");
  }

  ColumnFamilyHandle family(ColumnFamily space) {
    return Objects.requireNonNull(families.get(space));
  }

  /** The latest state, which only the thread that writes batches may rely on. */
  @Override
  public @Nullable Bytes get(ColumnFamily space, Bytes key) {
    return use(
        "reading",
        open -> {
          synchronized (backlog) {
            if (space.digested()) {
              WriteBuffer.Found found = backlog.find(space, key);
              if (found != null) {
                return found.value();
              }
            } else { // seldom read, and may have been appended
              writeBacklog(open);
            }
          }
          return get(space, key, readLatest);
        });
  }

  /** What a crash now would leave of the record. */
  public @Nullable Bytes getFlushed(ColumnFamily space, Bytes key) {
    return get(space, key, readFlushed);
  }

  /** The latest state. */
  @Override
  public void scan(ColumnFamily space, Bytes start, Bytes end, Visitor visitor) {
    use("scanning", this::writeBacklog);
    scan(space, start, end, null, true, visitor);
  }

  /** The same for a long scan, which leaves in the cache what others need. */
  public void scanOnce(ColumnFamily space, Bytes start, Bytes end, Visitor visitor) {
    use("scanning", this::writeBacklog);
    scan(space, start, end, null, false, visitor);
  }

  @Nullable Bytes get(ColumnFamily space, Bytes key, ReadOptions options) {
    return use(
        "reading",
        open -> {
          byte[] value = open.get(family(space), options, key.array());
          return value == null ? null : Bytes.wrap(value);
        });
  }

  List<@Nullable Bytes> getAll(ColumnFamily space, List<Bytes> keys, ReadOptions options) {
    if (keys.isEmpty()) { // which multiGet asserts
      return new ArrayList<>();
    }
    return use(
        "reading",
        open -> {
          var names = new ArrayList<byte[]>(keys.size());
          keys.forEach(key -> names.add(key.array()));
          List<byte[]> values =
              open.multiGetAsList(options, Collections.nCopies(keys.size(), family(space)), names);
          var found = new ArrayList<@Nullable Bytes>(keys.size());
          for (int i = 0; i < values.size(); i++) {
            byte @Nullable [] value = values.get(i);
            // It says "none" of what it could not read, too: a single get says which it is.
            found.add(value == null ? get(space, keys.get(i), options) : Bytes.wrap(value));
          }
          return found;
        });
  }

  void scan(
      ColumnFamily space,
      Bytes start,
      Bytes end,
      org.rocksdb.@Nullable Snapshot snapshot,
      boolean cached,
      Visitor visitor) {
    use(
        "scanning",
        open -> {
          try (var options = new ReadOptions().setFillCache(cached);
              var upper = end.isEmpty() ? null : new Slice(end.array())) {
            if (!cached) {
              options.setReadaheadSize(READ_AHEAD_BYTES);
            }
            if (snapshot != null) {
              options.setSnapshot(snapshot);
            }
            if (upper != null) {
              options.setIterateUpperBound(upper);
            }
            try (var rows = open.newIterator(family(space), options)) {
              var value = new Current(rows);
              for (rows.seek(start.array()); rows.isValid(); rows.next()) {
                if (closing) {
                  throw closed();
                }
                if (!visitor.visit(Bytes.wrap(rows.key()), value)) {
                  return null;
                }
              }
              rows.status();
            }
          }
          return null;
        });
  }

  private record Current(RocksIterator rows) implements Value {
    @Override
    public int size() {
      return rows.value(Bytes.EMPTY.array());
    }

    @Override
    public Bytes bytes() {
      return Bytes.wrap(rows.value());
    }

    @Override
    public Bytes head(int length) {
      byte[] head = new byte[length];
      int size = rows.value(head);
      return Bytes.wrap(size >= length ? head : Arrays.copyOf(head, size));
    }
  }

  /**
   * Writes all of the batch or nothing. It is in memory until the next flush; and while nobody
   * looks at the state it waits for the next ones, to be given to RocksDB with them.
   *
   * @return bytes of its keys and values
   */
  public long write(Batch batch) {
    return use(
        "writing a batch",
        open -> {
          synchronized (backlog) {
            requireWhole();
            boolean alone = atOnce || batch.isLarge();
            if (alone || backlog.isFull()) {
              writeBacklog(open);
            }
            torn = true;
            long bytes = batch.moveTo(backlog);
            torn = false;
            if (alone) {
              try {
                write(open);
              } finally {
                backlog.clear(); // whether it was written is told at once
              }
              atOnce = false;
            }
            return bytes;
          }
        });
  }

  /** When it fails everything is still there, to be written later. */
  private @Nullable Void writeBacklog(RocksDB open) throws RocksDBException {
    synchronized (backlog) {
      requireWhole();
      if (!backlog.isEmpty()) {
        try {
          write(open);
        } catch (RocksDBException e) {
          atOnce = true; // who applies the next entry must learn of it
          throw e;
        }
        backlog.clear();
      }
    }
    return null;
  }

  private void requireWhole() {
    if (torn) {
      throw new IllegalStateException("an entry was taken in part; the log has all of it");
    }
  }

  private void write(RocksDB open) throws RocksDBException {
    try (var writes = new WriteBatch(backlog.toWriteBatch())) {
      open.write(withoutLog, writes);
    }
  }

  /**
   * Makes durable what was written before the call, but maybe not all of it yet when another flush
   * is under way, RocksDB's own or a caller's: it takes the end of that one for the end of this one
   * now and then ({@code DBImpl::AtomicFlushMemTables} compares memtables of one column family with
   * the number of another's). {@link #getFlushed} tells how far it came; the next call waits on.
   */
  public void flush() {
    use(
        "flushing",
        open -> {
          writeBacklog(open);
          var all = new ArrayList<>(families.values());
          all.add(unused);
          open.flush(waiting, all);
          return null;
        });
  }

  /**
   * Rewrites files of the space without what was deleted from them, a few at a time, as far as
   * {@code spareBytes} allow it ({@link SpaceReclaimer}).
   */
  public void compact(ColumnFamily space, LongSupplier spareBytes) {
    new SpaceReclaimer(this, space, spareBytes).run();
  }

  /**
   * Deletes the files that hold nothing of the space but keys below {@code end}. No key at or above
   * it is touched; below it nothing may be read any more, not through a snapshot either, for some
   * of it is gone and some is not. Costs nothing where there is no such file.
   */
  public void dropFiles(ColumnFamily space, Bytes end) {
    use(
        "dropping files",
        open -> {
          open.deleteFilesInRanges(
              family(space), Arrays.asList(new byte[0], end.array()), /* includeEnd= */ false);
          return null;
        });
  }

  /**
   * Moves files that hold keys below {@code end} out of level 0, where {@link #dropFiles} does not
   * look and RocksDB leaves a few. Files of records that only ever grow do not overlap, and are not
   * written again for it.
   */
  public void moveDown(ColumnFamily space, Bytes end) {
    use(
        "moving files",
        open -> {
          try (var options = new CompactRangeOptions().setExclusiveManualCompaction(false)) {
            open.compactRange(family(space), new byte[0], end.array(), options);
          }
          return null;
        });
  }

  /**
   * Merges the files of each space of which RocksDB would soon rewrite much by itself, as after an
   * import. Those that exist afterwards mostly stay. Long, but closing ends it. Leaves spaces alone
   * for whose copy the disk has no room.
   */
  public void settle() {
    for (ColumnFamily space : ColumnFamily.values()) {
      use("merging files", open -> settle(open, family(space)));
    }
  }

  private @Nullable Void settle(RocksDB open, ColumnFamilyHandle family) throws RocksDBException {
    var levels = open.getColumnFamilyMetaData(family).levels();
    long all = levels.stream().mapToLong(LevelMetaData::size).sum();
    // It lets no more than a tenth lie above the last level, and level 0 goes down as a whole.
    long due =
        levels.getFirst().size()
            + open.getLongProperty(family, "rocksdb.estimate-pending-compaction-bytes");
    if (due <= all / 16 || !hasRoomFor(2 * all)) {
      return null;
    }
    try (var options = new CompactRangeOptions().setExclusiveManualCompaction(false)) {
      synchronized (merges) {
        merges.add(options);
      }
      try {
        if (!closing) {
          open.compactRange(family, null, null, options);
        }
      } finally {
        synchronized (merges) {
          merges.remove(options);
        }
      }
    } catch (RocksDBException e) {
      if (closing) {
        throw closed();
      }
      throw e;
    }
    return null;
  }

  private boolean hasRoomFor(long bytes) {
    try {
      return Files.getFileStore(directory).getUsableSpace() > bytes;
    } catch (IOException e) {
      throw StorageErrors.of("measuring " + directory, e);
    }
  }

  /** The state of this moment. Close it: it holds back the removal of old versions. */
  public Snapshot snapshot() {
    return use(
        "taking a snapshot",
        open -> {
          synchronized (backlog) {
            atOnce = true;
            writeBacklog(open);
          }
          var snapshot = new Snapshot(this, Objects.requireNonNull(open.getSnapshot()));
          synchronized (snapshots) {
            snapshots.add(snapshot);
          }
          return snapshot;
        });
  }

  /** How many snapshots have been taken and not closed. */
  public int openSnapshots() {
    synchronized (snapshots) {
      return snapshots.size();
    }
  }

  /** Gives the native snapshot back unless it is already. */
  void release(Snapshot snapshot) {
    var lock = lifecycle.readLock();
    lock.lock();
    try {
      boolean mine;
      synchronized (snapshots) {
        mine = snapshots.remove(snapshot);
      }
      if (mine) {
        snapshot.free(db);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Hard links to the files of the present state, in a folder that must not exist. */
  void linkFiles(Path target) {
    use(
        "taking a checkpoint in " + target,
        open -> {
          writeBacklog(open);
          try (var checkpoint = Checkpoint.create(open)) {
            checkpoint.createCheckpoint(target.toString());
          }
          return null;
        });
  }

  /**
   * Reads every file and compares checksums. Long: seconds per gigabyte; closing waits for one file
   * at most.
   *
   * @throws CorruptStateException naming the first damaged file
   */
  public void verifyChecksums() {
    liveFiles().forEach(this::verifyChecksums);
  }

  /** Of one of the {@link #liveFiles}, if it is still one. */
  public void verifyChecksums(Path file) {
    use("verifying " + file.getFileName(), open -> verify(file));
  }

  public List<Path> liveFiles() {
    return use(
        "listing files",
        open -> {
          var files = new ArrayList<Path>();
          for (LiveFileMetaData file : open.getLiveFilesMetaData()) {
            files.add(directory.resolve(file.fileName().substring(1)));
          }
          return files;
        });
  }

  private boolean verify(Path file) throws RocksDBException {
    try (var forFiles = options.forFiles();
        var reader = new SstFileReader(forFiles)) {
      reader.open(file.toString());
      reader.verifyChecksum();
      return true;
    } catch (RocksDBException e) {
      // Compacted away since it was listed.
      if (Files.notExists(file) && !liveFiles().contains(file)) {
        return false;
      }
      throw e;
    }
  }

  /** Whether the file holds records of the space; false also when it cannot be read. */
  public static boolean isTableOf(ColumnFamily space, Path file) {
    RocksLibrary.load();
    try (var options = new Options();
        var reader = new SstFileReader(options)) {
      reader.open(file.toString());
      return Arrays.equals(reader.getTableProperties().getColumnFamilyName(), space.familyName());
    } catch (RocksDBException e) {
      return false;
    }
  }

  /** An integer property of RocksDB, summed over column families. */
  public long property(String name) {
    return use("reading a property", open -> open.getAggregatedLongProperty(name));
  }

  /** Roughly how many records there are. */
  public long estimateRecords(ColumnFamily space) {
    return use(
        "reading a property",
        open -> {
          synchronized (backlog) {
            return open.getLongProperty(family(space), "rocksdb.estimate-num-keys")
                + backlog.newRecords(space);
          }
        });
  }

  /** Bytes on disk, as the file system counts them. */
  public long diskBytes() {
    return use(
        "measuring files",
        open -> {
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

  /** 0 for a file that compaction has just removed. */
  private static long size(Path file) throws IOException {
    try {
      return Files.size(file);
    } catch (NoSuchFileException e) {
      return 0;
    }
  }

  /** Waits for uses under way and refuses new ones. What was not flushed is gone. Idempotent. */
  @Override
  public void close() {
    closing = true;
    synchronized (merges) {
      merges.forEach(merge -> merge.setCanceled(true));
    }
    var lock = lifecycle.writeLock();
    lock.lock();
    try {
      if (closed) {
        return;
      }
      closed = true;
      synchronized (snapshots) {
        for (Snapshot snapshot : snapshots) {
          snapshot.free(db);
        }
        snapshots.clear();
      }
      families.values().forEach(ColumnFamilyHandle::close);
      unused.close();
      db.close();
      readLatest.close();
      readFlushed.close();
      withoutLog.close();
      waiting.close();
      options.close();
    } finally {
      lock.unlock();
    }
  }
}
