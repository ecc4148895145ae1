package io.quorate.client.recipes;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Defines the lifecycle that all recipes share. Thread-safe.
 *
 * <p>A recipe runs on its own daemon thread, so it can start while the cluster is unreachable. It
 * retries after a failure, with a delay that grows from about 100 ms to 5 seconds. It stops when it
 * or its client is closed, or after a permanent error: a missing permission, an invalid argument or
 * a refused request. Rejected credentials and a node of another cluster are permanent errors only
 * until its first successful request. It cannot be restarted.
 */
public abstract sealed class Recipe implements AutoCloseable
    permits LeaderSelector, PrefixCache, Registration {
  /** How long a recipe waits for an event before it checks its own state again. */
  static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private static final long MIN_DELAY_MS = 100;
  private static final long MAX_DELAY_MS = 5_000;
  private static final long CLOSE_TIMEOUT_MS = 10_000;

  /** Guards the state that other threads read. Never held while application code runs. */
  final Object lock = new Object();

  final Logger log = LoggerFactory.getLogger(getClass());
  final String description;

  /** Whether the cluster has served a request. Only the recipe's thread uses this field. */
  boolean accepted;

  private final QuorateClient client;
  private final Thread thread;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean stopping;
  private volatile @Nullable Throwable failure;

  Recipe(QuorateClient client, String description) {
    if (client.isClosed()) {
      throw new IllegalStateException("cannot start the " + description + ": the client is closed");
    }
    this.client = client;
    this.description = description;
    thread = new Thread(this::run, "quorate " + description);
    thread.setDaemon(true);
  }

  /** Does the recipe's work until it must start over or stop. */
  abstract void attempt();

  /** Releases the resources that outlive an attempt. Must not throw. */
  void cleanUp() {}

  static <R extends Recipe> R launch(R recipe) {
    ((Recipe) recipe).thread.start();
    return recipe;
  }

  final boolean isRunning() {
    return !stopping && !client.isClosed();
  }

  private void run() {
    try {
      retry();
    } catch (Throwable e) {
      failure = e;
      log.warn("the {} has stopped after a permanent error", description, e);
    }
    synchronized (lock) {
      stopping = true;
      lock.notifyAll();
    }
    Thread.interrupted(); // The callbacks of the future may block.
    cleanUp();
    var unused = failure == null ? ended.complete(null) : ended.completeExceptionally(failure);
  }

  /** Once a recipe has worked, a token may be about to be rotated, or an address be reused. */
  private boolean isPermanent(QuorateException e) {
    return switch (e.code()) {
      case PERMISSION_DENIED, INVALID_ARGUMENT, TOO_LARGE, REFUSED -> true;
      case UNAUTHENTICATED, WRONG_CLUSTER -> !accepted;
      default -> false;
    };
  }

  private void retry() {
    long delayMs = 0;
    while (isRunning()) {
      var startNanos = System.nanoTime();
      try {
        attempt();
      } catch (QuorateException e) {
        if (!isRunning()) {
          return;
        }
        if (isPermanent(e)) {
          throw e;
        }
        log.warn("the {} will retry after an error: {}", description, e.getMessage());
      }
      var ranLong = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) > MAX_DELAY_MS;
      delayMs = ranLong || delayMs == 0 ? MIN_DELAY_MS : Math.min(2 * delayMs, MAX_DELAY_MS);
      Thread.interrupted(); // The interrupt for a lost leadership must not shorten the delay.
      var delay = Duration.ofMillis(ThreadLocalRandom.current().nextLong(delayMs * 3 / 4, delayMs));
      try {
        await(() -> false, delay);
      } catch (InterruptedException e) {
        // The loop ends if the recipe is closing.
      }
    }
  }

  /** Waits for a condition whose changes notify {@link #lock}, unless the recipe stops first. */
  final boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
    var timeoutNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
    var startNanos = System.nanoTime();
    synchronized (lock) {
      while (!condition.getAsBoolean()) {
        if (failure instanceof RuntimeException e) {
          throw e;
        }
        if (failure instanceof Error e) {
          throw e;
        }
        var remainingNanos = timeoutNanos - (System.nanoTime() - startNanos);
        if (remainingNanos <= 0 || !isRunning()) {
          return false;
        }
        TimeUnit.NANOSECONDS.timedWait(lock, remainingNanos);
      }
      return true;
    }
  }

  /**
   * Returns a future that completes once the recipe has stopped, and its listeners or its task have
   * returned. It completes normally if the recipe or its client was closed. It fails with a
   * permanent error, or with an {@link Error} that a listener or the task threw.
   */
  public final CompletableFuture<Void> completion() {
    return ended.copy();
  }

  /**
   * Stops the recipe, interrupts its listener or task, and releases its key or its leadership.
   * Close recipes before their client; otherwise, their leases must expire.
   *
   * <p>Waits up to 10 seconds for the {@link #completion}, after which the recipe finishes in the
   * background. A call from the recipe's own listener or task does not wait. Idempotent.
   */
  @Override
  public final void close() {
    synchronized (lock) {
      if (!stopping) {
        stopping = true;
        thread.interrupt();
        lock.notifyAll();
      }
    }
    if (Thread.currentThread().equals(thread)) {
      return;
    }
    // A thread that is cleaning up after an interrupt must still wait for the release.
    var interrupted = Thread.interrupted();
    try {
      thread.join(CLOSE_TIMEOUT_MS);
      if (!ended.isDone()) {
        log.warn("the {} is still waiting for its listener, its task or the cluster", description);
      }
    } catch (InterruptedException e) {
      interrupted = true;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
