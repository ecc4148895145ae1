package io.quorate.store;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ChecksumType;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.HyperClockCache;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.WriteBufferManager;

/** The native options of one database, and their memory. */
final class RocksOptions implements AutoCloseable {
  static {
    RocksLibrary.load();
  }

  /**
   * Seconds from its making on that a file of the last level stays as it is. RocksDB would rewrite
   * each as soon as no snapshot needs its old versions, to forget its sequence numbers; and views
   * come and go all the time. It has no setter for it in Java.
   */
  private static final Properties SELDOM_REWRITTEN = new Properties();

  static {
    SELDOM_REWRITTEN.setProperty("bottommost_file_compaction_delay", "86400");
  }

  private static final int FILE_OPENING_THREADS = 4;

  private final List<AutoCloseable> owned = new ArrayList<>();
  private final DBOptions db;
  private final ColumnFamilyOptions other;
  private final BlockBasedTableConfig table;
  private final Map<ColumnFamily, ColumnFamilyOptions> families = new EnumMap<>(ColumnFamily.class);

  RocksOptions(StoreOptions options) {
    // Without a lock, unlike the LRU cache: reads spent a seventh of their time there.
    var cache = own(new HyperClockCache(options.blockCacheBytes(), 0, -1, false));
    var bloom = own(new BloomFilter(10));
    table =
        new BlockBasedTableConfig()
            .setBlockCache(cache)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true)
            .setFilterPolicy(bloom)
            .setFormatVersion(5)
            // A get finds its key in a block by hash instead of by halving.
            .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
            .setDataBlockHashTableUtilRatio(0.75)
            .setChecksumType(ChecksumType.kXXH3);
    // A buffer of its own, not charged to the cache: a burst of writes must not evict what readers
    // use.
    var buffers =
        own(new WriteBufferManager(options.totalWriteBufferBytes(), own(new LRUCache(0)), false));
    db =
        own(
            new DBOptions()
                .setAtomicFlush(true)
                .setParanoidChecks(true)
                .setWriteBufferManager(buffers)
                .setMaxOpenFiles(options.maxOpenFiles())
                // 16 unless told otherwise, and all are started to open a single table.
                .setMaxFileOpeningThreads(FILE_OPENING_THREADS)
                .setMaxBackgroundJobs(options.backgroundJobs())
                // A file is written out piece by piece: the log's next sync must not wait for all
                // of it.
                .setBytesPerSync(1 << 20)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(4)
                .setMaxLogFileSize(4 << 20)
                .setMaxManifestFileSize(16 << 20)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0)
                // Space that is only set aside counts as used: on a small disk others miss it.
                .setAllowFAllocate(false)
                // What is not flushed comes again from the Raft log: a quick stop is worth more.
                .setAvoidFlushDuringShutdown(true));
    for (ColumnFamily space : ColumnFamily.values()) {
      boolean busy =
          switch (space) {
            case KV, SESSION, CHANGE, DOCUMENT, VECTOR -> true;
            case LEASE, DIGEST, CLUSTER, META -> false;
          };
      ColumnFamilyOptions family =
          family(busy ? options.writeBufferBytes() : options.writeBufferBytes() / 4);
      if (space == ColumnFamily.CHANGE) {
        // Its files are dropped as they were flushed: it takes as much room as it is allowed.
        family.setCompressionType(CompressionType.NO_COMPRESSION);
      } else {
        // What was just flushed is soon merged with the rest: to compress it twice is in vain.
        family.setCompressionPerLevel(
            List.of(CompressionType.NO_COMPRESSION, CompressionType.LZ4_COMPRESSION));
      }
      families.put(space, family);
    }
    other = family(64 * 1024);
  }

  private ColumnFamilyOptions family(long writeBufferBytes) {
    return own(
        ColumnFamilyOptions.getColumnFamilyOptionsFromProps(SELDOM_REWRITTEN)
            .setWriteBufferSize(writeBufferBytes)
            .setMaxWriteBufferNumber(3)
            // Twice the usual number of new files, merged half as often: a quarter less work behind
            // writes. Filters keep reads from most of them.
            .setLevel0FileNumCompactionTrigger(8)
            .setTableFormatConfig(table)
            .setLevelCompactionDynamicLevelBytes(true)
            // The native library in the jar has it.
            .setCompressionType(CompressionType.LZ4_COMPRESSION));
  }

  DBOptions db() {
    return db;
  }

  /** Of the column family that RocksDB wants and nobody uses. */
  ColumnFamilyOptions unused() {
    return other;
  }

  ColumnFamilyOptions family(ColumnFamily space) {
    return Objects.requireNonNull(families.get(space));
  }

  /** To read single files with. The caller closes it. */
  Options forFiles() {
    return new Options(db, other);
  }

  private <T extends AutoCloseable> T own(T resource) {
    owned.add(resource);
    return resource;
  }

  @Override
  public void close() {
    for (AutoCloseable resource : owned.reversed()) {
      try {
        resource.close();
      } catch (Exception e) {
        throw new IllegalStateException("closing native options", e);
      }
    }
  }
}
