package io.quorate.server.storage.disk;

/** Classifies the free space on the data disk. */
public enum DiskSpace {
  OK,
  /** Free space is low enough to warn the operator. */
  LOW,
  /**
   * The disk is nearly full. The remaining space is reserved for deletes and for internal writes
   * that keep the cluster running.
   */
  FULL
}
