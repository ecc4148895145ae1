package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.Cluster;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Injects and heals a fault repeatedly on a background thread until it is closed. */
public final class RecurringFault implements AutoCloseable {
  private final CountDownLatch stop = new CountDownLatch(1);
  private final AtomicInteger injections = new AtomicInteger();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Thread thread;

  private RecurringFault(Cluster cluster, Duration pause, Fault fault) {
    thread = Thread.ofPlatform().name("recurring-fault").start(() -> run(cluster, pause, fault));
  }

  /** Starts the background thread, which waits for {@code pause} before each injection. */
  public static RecurringFault start(Cluster cluster, Duration pause, Fault fault) {
    return new RecurringFault(cluster, pause, fault);
  }

  private void run(Cluster cluster, Duration pause, Fault fault) {
    try {
      while (!stop.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
        fault.injectAndHeal(cluster);
        injections.incrementAndGet();
      }
    } catch (Throwable e) {
      failure.set(e);
    }
  }

  /**
   * Returns how many times the fault has been injected and healed.
   *
   * @throws AssertionError if an injection failed, which also stops the thread
   */
  public int injections() {
    requireNoFailure();
    return injections.get();
  }

  /**
   * Stops the thread after the current fault is healed, and throws {@link AssertionError} if any
   * injection failed.
   */
  @Override
  public void close() {
    stop.countDown();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(
          "interrupted while waiting for the last fault to be healed", e);
    }
    requireNoFailure();
  }

  private void requireNoFailure() {
    var failed = failure.get();
    if (failed != null) {
      throw new AssertionError("failed to inject or heal the fault", failed);
    }
  }
}
