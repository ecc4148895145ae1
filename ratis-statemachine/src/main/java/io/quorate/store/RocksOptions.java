package io.quorate.store;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ChecksumType;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.Filter;
import org.rocksdb.HyperClockCache;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.WriteBufferManager;

/** Creates the RocksDB options of one database, and owns their native memory. */
final class RocksOptions implements AutoCloseable {
  static {
    RocksLibrary.load();
  }

  /**
   * Options that delay the compaction of a bottommost SST file until one day after its creation. By
   * default, RocksDB rewrites such a file as soon as no snapshot needs its old versions. That would
   * happen constantly, because every read opens and closes a snapshot. They also count a file's
   * metadata toward its size limit, without which {@link SpaceReclaimer} could not split a block.
   * The Java API has no setters for these options.
   */
  private static final Properties UNLISTED_OPTIONS = new Properties();

  static {
    UNLISTED_OPTIONS.setProperty("bottommost_file_compaction_delay", "86400");
    UNLISTED_OPTIONS.setProperty("target_file_size_is_upper_bound", "true");
  }

  private static final int FILE_OPENING_THREADS = 4;

  private final List<AutoCloseable> owned = new ArrayList<>();
  private final DBOptions db;
  private final Map<ColumnFamily, ColumnFamilyOptions> families = new EnumMap<>(ColumnFamily.class);

  RocksOptions(StoreOptions options) {
    // HyperClockCache is lock-free. With the LRU block cache, reads spent one seventh of their
    // time in the cache.
    var cache = own(new HyperClockCache(options.blockCacheBytes(), 0, -1, false));
    var bloom = own(new BloomFilter(10));
    BlockBasedTableConfig table = table(cache, bloom);
    // The filters and indexes of many keys may not fit in the block cache. A miss then reads a
    // partition of 4 KiB instead of hundreds of kilobytes. Prefix compression shrinks the indexes.
    BlockBasedTableConfig partitioned =
        table(cache, bloom)
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setIndexBlockRestartInterval(16);
    // Memtables are not charged to the block cache, so that a burst of writes cannot evict
    // blocks that readers use.
    var buffers =
        own(new WriteBufferManager(options.totalWriteBufferBytes(), own(new LRUCache(0)), false));
    db =
        own(
            new DBOptions()
                .setAtomicFlush(true)
                .setParanoidChecks(true)
                .setWriteBufferManager(buffers)
                .setMaxOpenFiles(options.maxOpenFiles())
                // Limit the threads that open SST files, because by default RocksDB starts 16 even
                // for a single file.
                .setMaxFileOpeningThreads(FILE_OPENING_THREADS)
                .setMaxBackgroundJobs(options.backgroundJobs())
                // Twice the default, because RocksStore tries a delayed write twice, and RocksDB
                // counts both attempts.
                .setDelayedWriteRate(32 << 20)
                // Sync files incrementally, so that the next fsync of the Raft log does not
                // have to wait for an entire file.
                .setBytesPerSync(1 << 20)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(4)
                .setMaxLogFileSize(4 << 20)
                .setMaxManifestFileSize(16 << 20)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0)
                // Disable preallocation, because preallocated space counts as used, which matters
                // on a small disk.
                .setAllowFAllocate(false)
                // Unflushed writes are replayed from the Raft log, so prefer a fast shutdown.
                .setAvoidFlushDuringShutdown(true));
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      boolean busy =
          switch (columnFamily) {
            case KV, SESSION, CHANGE, DOCUMENT, VECTOR -> true;
            case LEASE, DIGEST, CLUSTER, META -> false;
          };
      ColumnFamilyOptions family =
          family(busy ? options.writeBufferBytes() : options.writeBufferBytes() / 4)
              .setTargetFileSizeBase(options.fileBytes())
              .setTableFormatConfig(columnFamily == ColumnFamily.KV ? partitioned : table);
      if (columnFamily == ColumnFamily.CHANGE) {
        // Do not compress the change log. Its files are deleted without being rewritten, and it
        // grows to its size limit with or without compression.
        family.setCompressionType(CompressionType.NO_COMPRESSION);
      } else {
        // Newly flushed files are compacted soon, so compressing them would be wasted work.
        family.setCompressionPerLevel(
            List.of(CompressionType.NO_COMPRESSION, CompressionType.LZ4_COMPRESSION));
      }
      if (columnFamily == ColumnFamily.KV) {
        // In a large store, few lookups find their key in a memtable. A Bloom filter, which counts
        // toward the memtable's size, saves them the search.
        family.setMemtableWholeKeyFiltering(true).setMemtablePrefixBloomSizeRatio(0.005);
        // Random writes make every level 0 compaction rewrite the entire next level, so collect
        // more files first. The stall limits keep their distance from the trigger.
        family
            .setLevel0FileNumCompactionTrigger(16)
            .setLevel0SlowdownWritesTrigger(28)
            .setLevel0StopWritesTrigger(44);
      }
      families.put(columnFamily, family);
    }
  }

  private static BlockBasedTableConfig table(Cache cache, Filter filter) {
    return new BlockBasedTableConfig()
        .setBlockCache(cache)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinL0FilterAndIndexBlocksInCache(true)
        .setFilterPolicy(filter)
        .setFormatVersion(5)
        // Point lookups find a key within a block by hash instead of binary search.
        .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash)
        .setDataBlockHashTableUtilRatio(0.75)
        .setChecksumType(ChecksumType.kXXH3);
  }

  private ColumnFamilyOptions family(long writeBufferBytes) {
    return own(
        ColumnFamilyOptions.getColumnFamilyOptionsFromProps(UNLISTED_OPTIONS)
            .setWriteBufferSize(writeBufferBytes)
            .setMaxWriteBufferNumber(3)
            // Compact level 0 at 8 files, twice the default. This halves the number of level 0
            // compactions and reduces background work by a quarter. Bloom filters let reads skip
            // most of the extra files.
            .setLevel0FileNumCompactionTrigger(8)
            .setLevelCompactionDynamicLevelBytes(true)
            // Use LZ4, because support for it is built into the RocksDB library that Quorate
            // bundles.
            .setCompressionType(CompressionType.LZ4_COMPRESSION));
  }

  DBOptions db() {
    return db;
  }

  ColumnFamilyOptions family(ColumnFamily columnFamily) {
    return Objects.requireNonNull(families.get(columnFamily));
  }

  /** Returns options for reading individual SST files. The caller must close them. */
  Options forSstFiles() {
    return new Options(db, family(ColumnFamily.META));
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
        throw new IllegalStateException("failed to close native RocksDB options", e);
      }
    }
  }
}
