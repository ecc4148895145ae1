package io.quorate.store;

/**
 * The memory and resource limits of the store.
 *
 * @param writeBufferBytes the memtable size of a busy column family, such as kv, session or change;
 *     the other column families get a quarter of this
 * @param totalWriteBufferBytes the total memtable size above which RocksDB flushes
 * @param blockCacheBytes the size of the block cache, at least 1 MiB; its hash table reserves
 *     another fifth of this in address space
 * @param recordCacheBytes the size of the {@link io.quorate.kv.KvCache} for point lookups; 0
 *     disables the cache
 * @param headerTableBytes the maximum size of the {@link io.quorate.kv.HeaderTable} for writes; 0
 *     disables the table
 * @param fileBytes the size at which a compaction ends an SST file
 * @param maxOpenFiles the maximum number of open files
 * @param backgroundJobs the number of flush and compaction threads
 */
public record StoreOptions(
    long writeBufferBytes,
    long totalWriteBufferBytes,
    long blockCacheBytes,
    long recordCacheBytes,
    long headerTableBytes,
    long fileBytes,
    int maxOpenFiles,
    int backgroundJobs) {
  private static final long MIB = 1 << 20;

  public static final StoreOptions DEFAULT =
      new StoreOptions(16 * MIB, 64 * MIB, 32 * MIB, 16 * MIB, 64 * MIB, 64 * MIB, 512, 2);

  /** Options for tests, which use little memory and produce many small files. */
  public static final StoreOptions SMALL =
      new StoreOptions(MIB / 4, 2 * MIB, MIB, MIB, MIB, 64 * MIB, 64, 1);

  /**
   * Returns the file size for a disk reserve. On a full disk, a file can be freed of its deleted
   * records only if it fits in half of the reserve.
   */
  public static long fileBytesFor(long reserveBytes) {
    return Math.clamp(reserveBytes / 4, 16 * MIB, DEFAULT.fileBytes);
  }

  public StoreOptions {
    // The block cache needs a minimum size, because a cache with no room crashes the process.
    if (writeBufferBytes < 64 * 1024
        || totalWriteBufferBytes < writeBufferBytes
        || blockCacheBytes < MIB) {
      throw new IllegalArgumentException(
          "the write buffer must be at least 64 KiB, the total write buffer size at least one write"
              + " buffer, and the block cache at least 1 MiB; found "
              + writeBufferBytes
              + ", "
              + totalWriteBufferBytes
              + " and "
              + blockCacheBytes);
    }
    if (maxOpenFiles < 16 || backgroundJobs < 1) {
      throw new IllegalArgumentException(
          "the store requires at least 16 open files and 1 background job; found "
              + maxOpenFiles
              + " and "
              + backgroundJobs);
    }
  }
}
