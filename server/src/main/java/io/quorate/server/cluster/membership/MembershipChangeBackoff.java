package io.quorate.server.cluster.membership;

import io.quorate.retry.Backoff;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Tracks why each pending membership change has not completed, and when a failed change may be
 * retried. The delay starts at {@link #INITIAL_DELAY} and doubles after each failure up to {@link
 * #MAX_DELAY}, with jitter between 50% and 100% of that value. Thread-safe.
 */
final class MembershipChangeBackoff {
  static final Duration INITIAL_DELAY = Duration.ofMillis(500);
  static final Duration MAX_DELAY = Duration.ofSeconds(8);
  private static final Backoff BACKOFF = new Backoff(INITIAL_DELAY, MAX_DELAY);

  private record Pending(String reason, int failures, long notBefore) {}

  private final Map<String, Pending> pending = new ConcurrentHashMap<>();
  private final LongSupplier nanoTime;

  MembershipChangeBackoff(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  boolean mayTry(String id) {
    Pending last = pending.get(id);
    return last == null || nanoTime.getAsLong() - last.notBefore >= 0;
  }

  /**
   * Records that the membership change for this peer is waiting for a precondition. Nothing was
   * attempted, so no backoff delay applies.
   */
  void recordWaiting(String id, String reason) {
    long now = nanoTime.getAsLong();
    pending.compute(id, (key, last) -> new Pending(reason, last == null ? 0 : last.failures, now));
  }

  void recordFailure(String id, String reason) {
    pending.compute(
        id,
        (key, last) -> {
          int failures = last == null ? 0 : last.failures;
          return new Pending(reason, failures + 1, nanoTime.getAsLong() + BACKOFF.delay(failures));
        });
  }

  /**
   * Clears the peer's retry state, because its membership change has completed or is no longer
   * wanted.
   */
  void remove(String id) {
    pending.remove(id);
  }

  void clear() {
    pending.clear();
  }

  Optional<String> reason(String id) {
    return Optional.ofNullable(pending.get(id)).map(Pending::reason);
  }

  /** Returns the reason why each pending change has not completed, keyed by peer ID. */
  Map<String, String> reasons() {
    Map<String, String> reasons = new TreeMap<>();
    pending.forEach((id, entry) -> reasons.put(id, entry.reason));
    return reasons;
  }
}
