package io.quorate.server.storage.disk;

/**
 * The space on the file system that holds the data directory.
 *
 * @param availableBytes how many bytes the node can still write
 * @param capacityBytes the size of the file system
 * @param minFreeBytes the available space below which the disk is considered full
 * @param full whether the node currently considers the disk full
 */
public record DiskUsage(long availableBytes, long capacityBytes, long minFreeBytes, boolean full) {
  /** Returns the space above the reserve, which is negative if a part of the reserve is in use. */
  public long bytesAboveReserve() {
    return availableBytes - minFreeBytes;
  }

  /**
   * Returns the most that a compaction or an index merge may write: half of the space above the
   * reserve, or half of what is left of the reserve if that is more. A compaction may use the
   * reserve, because it must write its output before it can delete its input.
   */
  public long spareBytes() {
    return Math.max(bytesAboveReserve(), Math.min(availableBytes, minFreeBytes)) / 2;
  }

  /** Returns whether indexing may add data, which it may until half of the reserve is left. */
  public boolean allowsIndexing() {
    return availableBytes > minFreeBytes / 2;
  }
}
