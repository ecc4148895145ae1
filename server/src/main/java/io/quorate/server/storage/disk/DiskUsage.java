package io.quorate.server.storage.disk;

/**
 * The space on the file system that holds the data directory.
 *
 * @param availableBytes how many bytes the node can still write
 * @param capacityBytes the size of the file system
 * @param minFreeBytes the available space below which the disk is considered full
 * @param full whether the node currently considers the disk full
 */
public record DiskUsage(long availableBytes, long capacityBytes, long minFreeBytes, boolean full) {}
