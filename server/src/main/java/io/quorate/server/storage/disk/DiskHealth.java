package io.quorate.server.storage.disk;

/** Describes whether the data disk accepts writes. */
public enum DiskHealth {
  HEALTHY,
  /**
   * A periodic test write and its fsync have taken longer than the stall timeout, and may never
   * complete.
   */
  STALLED,
  /** Writes to the disk fail with an I/O error. */
  FAILING
}
