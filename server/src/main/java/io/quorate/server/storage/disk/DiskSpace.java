package io.quorate.server.storage.disk;

/** How much room there is on the disk of the data. */
public enum DiskSpace {
  OK,
  /** Time to warn somebody. */
  LOW,
  /** What is left is for deletes, and for what the cluster needs to go on. */
  FULL
}
