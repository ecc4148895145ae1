package io.quorate.server.raft;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Notifies callers that are waiting for a leadership change. Thread-safe. */
public final class LeaderChangeNotifier {
  private final ConcurrentHashMap<Long, CompletableFuture<Void>> waiters =
      new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();

  public LeaderChangeNotifier(Consensus replicator) {
    replicator.onLeadershipChange(this::notifyWaiters);
  }

  /**
   * Returns a future that completes at the next leadership change or after {@code timeout},
   * whichever comes first. A change just before this call is missed, so callers should use a short
   * timeout and check again.
   */
  public CompletableFuture<Void> next(Duration timeout) {
    CompletableFuture<Void> waiter = new CompletableFuture<>();
    long id = lastId.incrementAndGet();
    waiters.put(id, waiter);
    var _ = waiter.whenComplete((_, _) -> waiters.remove(id));
    return waiter.completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Completes the waiters asynchronously, so that their callbacks cannot block the calling thread.
   */
  private void notifyWaiters() {
    waiters.values().forEach(waiter -> waiter.completeAsync(() -> null));
  }
}
