package io.quorate.server.replication.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Retains the log entries that members need after a full sync, even beyond the log's size limit.
 * Otherwise, a member whose download takes longer than the log lasts would need one full sync after
 * another for as long as the load continues.
 *
 * <p>The log may exceed its limit by the size of the snapshot, because a longer backlog costs more
 * than a new snapshot. Thread-safe.
 */
public final class FullSyncRetention {
  /** How long a member has to install a snapshot and to catch up after its download. */
  static final Duration EXPIRY = Duration.ofMinutes(10);

  private final LongSupplier nanoTime;

  /** The lowest index of the recent snapshots, or {@link Long#MAX_VALUE} if there are none. */
  @GuardedBy("this")
  private long index = Long.MAX_VALUE;

  /** The size of the largest recent snapshot. */
  @GuardedBy("this")
  private long snapshotBytes;

  @GuardedBy("this")
  private long lastProgressNanos;

  public FullSyncRetention(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Records that a member is downloading the snapshot at the given log index. */
  public synchronized void onProgress(long snapshotIndex, long sizeBytes) {
    expire();
    index = Math.min(index, snapshotIndex);
    snapshotBytes = Math.max(snapshotBytes, sizeBytes);
    lastProgressNanos = nanoTime.getAsLong();
  }

  /**
   * Returns the index after which entries must be retained, or {@link Long#MAX_VALUE} if no full
   * sync needs any.
   *
   * @param minMatchIndex the highest index that every member has stored, or -1 if unknown
   */
  public synchronized long heldIndex(long minMatchIndex) {
    expire();
    return Math.max(index, minMatchIndex);
  }

  /**
   * Returns the number of bytes by which the log may exceed its size limit. The result is at most
   * half of the free disk space, so that a slow member cannot fill this node's disk.
   */
  public synchronized long extraBytes(long freeBytes) {
    expire();
    return Math.clamp(freeBytes / 2, 0, snapshotBytes);
  }

  @GuardedBy("this")
  private void expire() {
    if (nanoTime.getAsLong() - lastProgressNanos >= EXPIRY.toNanos()) {
      index = Long.MAX_VALUE;
      snapshotBytes = 0;
    }
  }
}
