package io.quorate.client.internal;

import io.quorate.client.ClientSettings;
import io.quorate.client.ErrorCode;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Limits the number and the total size of the calls in flight. Thread-safe. */
final class InFlightLimiter {
  private static final int UNIT_BYTES = 1024;

  private final int maxCalls;
  private final int maxUnits;
  private final Semaphore calls;
  private final Semaphore units;

  InFlightLimiter(ClientSettings settings) {
    maxCalls = settings.maxInFlight();
    maxUnits = (int) Math.min(Integer.MAX_VALUE, settings.maxInFlightBytes() / UNIT_BYTES);
    calls = new Semaphore(maxCalls);
    units = new Semaphore(maxUnits);
  }

  private int units(long bytes) {
    // Cap the cost at the limiter's total capacity, so that an oversized call can still run once
    // no other call is in flight. The server will then reject the call as too large.
    return (int) Math.min(maxUnits, 1 + bytes / UNIT_BYTES);
  }

  /**
   * Admits a call of the given size without blocking.
   *
   * @throws io.quorate.client.OverloadedException if the in-flight limit has been reached
   */
  void acquireNow(long bytes) {
    if (!calls.tryAcquire()) {
      throw limitReached();
    }
    if (!units.tryAcquire(units(bytes))) {
      calls.release();
      throw limitReached();
    }
  }

  /**
   * Like {@link #acquireNow}, but blocks until there is capacity or the scope's deadline passes.
   */
  void acquire(long bytes, CallScope scope) throws InterruptedException {
    if (!calls.tryAcquire(remaining(scope), TimeUnit.NANOSECONDS)) {
      throw limitReached();
    }
    var admitted = false;
    try {
      admitted = units.tryAcquire(units(bytes), remaining(scope), TimeUnit.NANOSECONDS);
    } finally {
      if (!admitted) {
        calls.release();
      }
    }
    if (!admitted) {
      throw limitReached();
    }
  }

  void release(long bytes) {
    units.release(units(bytes));
    calls.release();
  }

  private static long remaining(CallScope scope) {
    return scope.deadline() - System.nanoTime();
  }

  private QuorateException limitReached() {
    return ErrorMapper.exception(
        new Results.ErrorDetails(
            ErrorCode.OVERLOADED,
            Outcome.NOT_APPLIED,
            "the client's limit of %d calls or %d KiB in flight has been reached; wait for calls to complete, or raise max-in-flight"
                .formatted(maxCalls, maxUnits),
            true,
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            null));
  }
}
