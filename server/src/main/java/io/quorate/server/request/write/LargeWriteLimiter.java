package io.quorate.server.request.write;

import io.quorate.command.ProposedCommand;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the proposer may take a large write, so that its copies of previous values fit on
 * the disks of the leader and of a majority of the voters. The reserve holds the copies of only
 * one, and a delete is never rejected. See "The disk reserve" in
 * docs/development/design/storage.md. Used only by the proposer's thread.
 */
public final class LargeWriteLimiter {
  /** The most previous values that one operation copies to the change log. */
  public static final long MAX_COPIED_BYTES = 128 << 20;

  /** The number of single keys whose previous values are within the normal work limit. */
  private static final int MAX_SMALL_STEPS = 16;

  /** How long the cluster gets to stop copying, or to move the leadership, on a full disk. */
  private static final Duration MAX_FULL_DISK_DELAY = Duration.ofSeconds(3);

  private final LongSupplier bytesAboveReserve;
  private final BooleanSupplier copiesPrevious;
  private final LongSupplier nanoTime;

  /** When a write is admitted although the disk is full, or null if it is not. */
  private @Nullable Deadline fullDiskDelay;

  /**
   * Creates a limiter.
   *
   * @param bytesAboveReserve the space that both the leader and a majority have; may be negative
   * @param copiesPrevious whether this node leads a cluster in which large writes copy previous
   *     values
   */
  public LargeWriteLimiter(
      LongSupplier bytesAboveReserve, BooleanSupplier copiesPrevious, LongSupplier nanoTime) {
    this.bytesAboveReserve = bytesAboveReserve;
    this.copiesPrevious = copiesPrevious;
    this.nanoTime = nanoTime;
  }

  /** Returns a limiter that delays no write. */
  public static LargeWriteLimiter none() {
    return new LargeWriteLimiter(() -> 0, () -> false, System::nanoTime);
  }

  /** Returns whether a write may copy more previous values than the normal work limit allows. */
  static boolean appliesTo(ProposedCommand write) {
    if (write.sessionId() != 0 || write.idempotencyKey() != null || write.operation().hasPut()) {
      return false;
    }
    List<Operation> steps = OperationInfo.steps(write.operation());
    return steps.size() > MAX_SMALL_STEPS
        || steps.stream().anyMatch(step -> step.getDeleteRange().getComplete());
  }

  /** Returns whether a large write may join the given number of unapplied entries that have one. */
  boolean admits(long unapplied) {
    if (!copiesPrevious.getAsBoolean()) {
      fullDiskDelay = null;
      return true;
    }
    long spareBytes = bytesAboveReserve.getAsLong();
    if (spareBytes >= 0 || unapplied > 0) {
      fullDiskDelay = null;
      return spareBytes >= unapplied * MAX_COPIED_BYTES;
    }
    if (fullDiskDelay == null) {
      fullDiskDelay = Deadline.after(MAX_FULL_DISK_DELAY, nanoTime);
    }
    return fullDiskDelay.isPast();
  }
}
