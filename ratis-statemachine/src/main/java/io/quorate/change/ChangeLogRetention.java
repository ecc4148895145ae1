package io.quorate.change;

/**
 * The retention limits of the change log, by count, size and age. An operation counts once for each
 * change that it made.
 *
 * @param disksFull whether the disks are full, which lowers the size and age limits, and exempts no
 *     revision
 * @param keepsLastRevision whether the last revision is exempt from the age limit. etcd's clients
 *     start a watch at the revision of a read, however long the cluster has been idle
 */
public record ChangeLogRetention(
    long operations, long bytes, long ageMs, boolean disksFull, boolean keepsLastRevision) {
  /** The size limit on full disks, which only the changes of a large operation can exceed. */
  public static final long FULL_DISK_BYTES = 32 << 20;

  /** The age limit on full disks, which lets a watch notice a failed node and resume on another. */
  public static final long FULL_DISK_AGE_MS = 5_000;

  public ChangeLogRetention {
    if (disksFull) {
      bytes = Math.min(bytes, FULL_DISK_BYTES);
      ageMs = Math.min(ageMs, FULL_DISK_AGE_MS);
      keepsLastRevision = false;
    }
  }
}
