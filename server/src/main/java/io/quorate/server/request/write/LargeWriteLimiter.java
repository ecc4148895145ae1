package io.quorate.server.request.write;

import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.storage.disk.DiskUsage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays the leader's large writes, so that their copies of previous values fit on the disk. The
 * reserve holds the copies of only one, and a delete is never rejected. See "The disk reserve" in
 * docs/development/design/storage.md. Thread-safe.
 */
public final class LargeWriteLimiter {
  /** The most previous values that one operation copies to the change log. */
  private static final long MAX_COPIED_BYTES = 128 << 20;

  /** The number of single keys whose previous values are within the normal work limit. */
  private static final int MAX_SMALL_STEPS = 16;

  /** How long the cluster gets to stop copying, or to move the leadership, on a full disk. */
  private static final Duration MAX_FULL_DISK_DELAY = Duration.ofSeconds(3);

  private static final long POLL_INTERVAL_MS = 50;

  private final boolean enabled;
  private final Supplier<DiskUsage> disk;
  private final BooleanSupplier copiesPrevious;

  /** Held by the write that is admitted next. */
  private final ReentrantLock turn = new ReentrantLock(true);

  private final Semaphore finished = new Semaphore(0);
  private final AtomicInteger inFlight = new AtomicInteger();

  /** When the next write is admitted despite a full disk. Guarded by {@link #turn}. */
  private @Nullable Deadline fullDiskDelay;

  /**
   * Creates a limiter.
   *
   * @param enabled whether this node's settings allow large writes with previous values
   * @param copiesPrevious whether a write that this node proposes now copies them; may block
   */
  public LargeWriteLimiter(
      boolean enabled, Supplier<DiskUsage> disk, BooleanSupplier copiesPrevious) {
    this.enabled = enabled;
    this.disk = disk;
    this.copiesPrevious = copiesPrevious;
  }

  /** Returns a limiter that applies to no write. */
  public static LargeWriteLimiter none() {
    return new LargeWriteLimiter(false, () -> new DiskUsage(0, 0, 0, false), () -> false);
  }

  /** Returns whether a write may copy more previous values than the normal work limit allows. */
  boolean appliesTo(WriteRequest write) {
    if (!enabled || write.getSessionId() != 0 || write.hasIdempotencyKey()) {
      return false;
    }
    List<Operation> steps = OperationInfo.steps(write.getOperation());
    return steps.size() > MAX_SMALL_STEPS
        || steps.stream().anyMatch(step -> step.getDeleteRange().getComplete());
  }

  /**
   * Blocks until a write may be proposed. The caller must then call {@link #release}.
   *
   * @throws RequestException if the deadline passes first
   */
  void acquire(Deadline deadline) {
    try {
      if (!turn.tryLock(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)) {
        throw timeout();
      }
      try {
        awaitRoom(deadline);
        inFlight.incrementAndGet();
      } finally {
        turn.unlock();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw RequestException.unavailable("the node is stopping");
    }
  }

  private void awaitRoom(Deadline deadline) throws InterruptedException {
    while (true) {
      finished.drainPermits();
      int others = inFlight.get();
      DiskUsage usage = disk.get();
      // Copying may resume at any time, so the writes take turns even while it is off.
      if (usage.availableBytes() - others * MAX_COPIED_BYTES >= usage.minFreeBytes()
          || (others == 0 && mayUseReserve())) {
        fullDiskDelay = null;
        return;
      }
      if (deadline.isPast()) {
        throw timeout();
      }
      var _ = finished.tryAcquire(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }
  }

  private boolean mayUseReserve() {
    if (fullDiskDelay == null) {
      fullDiskDelay = Deadline.after(MAX_FULL_DISK_DELAY);
    }
    return fullDiskDelay.isPast() || !copiesPrevious.getAsBoolean();
  }

  void release() {
    inFlight.decrementAndGet();
    finished.release();
  }

  private static RequestException timeout() {
    return RequestException.timeout(
        Outcome.NOT_APPLIED,
        "the deadline passed while the write waited for other large writes, because the leader's"
            + " disk is nearly full");
  }
}
