package io.quorate.bench.measurement;

import io.quorate.harness.load.LoadTarget;
import java.util.concurrent.CompletableFuture;

/**
 * One contender for a lock that all callers share. It has its own connection, and keeps one lease
 * for the whole benchmark case. The load generator's put acquires the lock and releases it at once,
 * so the rate of puts is the rate of handovers, and their latency includes the wait in the queue.
 */
public interface LockContender extends LoadTarget {
  /** The name of the lock. */
  String LOCK = "locks/bench";

  /** The time to live of the lease, which outlasts the case so that it needs no renewals. */
  int LEASE_SECONDS = 24 * 3600;

  /** The time limit for each call. */
  int TIMEOUT_SECONDS = 5;

  /** Waits for the lock. */
  CompletableFuture<?> acquire();

  /** Releases the lock, or leaves its queue. */
  CompletableFuture<?> release();

  @Override
  default CompletableFuture<?> put(byte[] key, byte[] value) {
    // A contender that failed must not keep its place, because it would block the others.
    var acquired = acquire();
    return acquired.handle((_, _) -> true).thenCompose(_ -> release()).thenCompose(_ -> acquired);
  }

  @Override
  default CompletableFuture<?> get(byte[] key) {
    throw new UnsupportedOperationException("a lock contender does not read");
  }
}
