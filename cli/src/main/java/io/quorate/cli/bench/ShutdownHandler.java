package io.quorate.cli.bench;

import io.quorate.cli.ExitCode;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/*
 * Ctrl-C and SIGTERM run the JVM's shutdown hooks, and System.exit blocks indefinitely while the
 * hooks run. This class's hook therefore asks the benchmark to stop and waits until the partial
 * results are printed. The hook then calls Runtime.halt, which is the only way to set the exit
 * code at that point.
 */
/**
 * Lets a benchmark stop early and print its results when the process receives Ctrl-C or SIGTERM.
 */
final class ShutdownHandler implements AutoCloseable {
  /** How long the benchmark may keep deleting its keys after Ctrl-C or SIGTERM. */
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long the shutdown hook waits for the benchmark to finish. After this time, the hook halts
   * the JVM anyway.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(20);

  private final CountDownLatch requested = new CountDownLatch(1);
  private final CountDownLatch done = new CountDownLatch(1);
  private final Thread hook = new Thread(this::onShutdown, "quorate-bench-shutdown");
  private volatile long requestedAt;

  ShutdownHandler() {
    Runtime.getRuntime().addShutdownHook(hook);
  }

  private void onShutdown() {
    requestedAt = System.nanoTime();
    requested.countDown();
    try {
      var _ = done.await(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Runtime.getRuntime().halt(ExitCode.FAILED);
  }

  /** Returns a latch that is released when shutdown is requested. */
  CountDownLatch requested() {
    return requested;
  }

  boolean isRequested() {
    return requested.getCount() == 0;
  }

  /** Returns whether shutdown was requested and the time allowed for cleanup has expired. */
  boolean isOverdue() {
    return isRequested() && System.nanoTime() - requestedAt > CLEANUP_TIMEOUT.toNanos();
  }

  /** Signals that all output has been printed, so the process may exit. */
  @Override
  public void close() {
    done.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down, so the hook cannot be removed. The hook will halt the
      // process.
    }
  }
}
