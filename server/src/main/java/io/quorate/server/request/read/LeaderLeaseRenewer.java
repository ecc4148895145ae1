package io.quorate.server.request.read;

import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Renews the leader lease in the background for as long as reads use the lease. Renewal stops when
 * no read has used the lease for one second. Thread-safe.
 */
final class LeaderLeaseRenewer implements AutoCloseable {
  private static final long IDLE_TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();

  private final Executor delayedExecutor;
  private final Supplier<? extends CompletableFuture<?>> confirm;
  private final AtomicBoolean running = new AtomicBoolean();
  private volatile long lastUsedNanos;
  private volatile boolean closed;

  LeaderLeaseRenewer(Duration interval, Supplier<? extends CompletableFuture<?>> confirm) {
    this.delayedExecutor =
        CompletableFuture.delayedExecutor(interval.toNanos(), TimeUnit.NANOSECONDS);
    this.confirm = confirm;
  }

  void markUsed() {
    lastUsedNanos = System.nanoTime();
    if (!running.get() && running.compareAndSet(false, true)) {
      delayedExecutor.execute(this::renew);
    }
  }

  /**
   * Renews the leader lease by confirming leadership with a quorum, and schedules the next renewal.
   * Renewal stops if no read has used the lease recently or if the confirmation fails, for example
   * after a leader change. The next lease read restarts it.
   */
  private void renew() {
    if (closed || System.nanoTime() - lastUsedNanos > IDLE_TIMEOUT_NANOS) {
      running.set(false);
      return;
    }
    NodeThreads.whenDone(
        confirm.get(),
        (done, failure) -> {
          if (failure == null) {
            delayedExecutor.execute(this::renew);
          } else {
            running.set(false);
          }
        });
  }

  @Override
  public void close() {
    closed = true;
  }
}
