package io.quorate.chaos;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Polls a condition until a timeout expires, and reports the observed state on failure. */
public final class Await {
  private static final long POLL_MS = 20;
  private static final long MAX_BACKOFF_MS = 100;

  private Await() {}

  /**
   * A check that is polled repeatedly. If the check throws, the awaited condition is treated as not
   * yet true. The last such exception becomes the cause of the timeout error.
   */
  @FunctionalInterface
  public interface Probe<T> {
    T call() throws Exception;
  }

  /**
   * Blocks until {@code condition} holds.
   *
   * @param state supplies a description of the current state for the failure message
   * @throws AssertionError if the timeout expires
   */
  public static void until(
      String description, Duration timeout, Probe<Boolean> condition, Supplier<String> state) {
    value(
        description,
        timeout,
        () -> condition.call() ? Optional.of(Boolean.TRUE) : Optional.empty(),
        state);
  }

  /**
   * Polls like {@link #until}, but less often as time passes, which prolongs the wait by at most
   * 5%. Use it for a condition that is expensive to check, and stays true once it holds.
   */
  public static void withBackoff(
      String description, Duration timeout, Probe<Boolean> condition, Supplier<String> state) {
    var start = System.nanoTime();
    until(
        description,
        timeout,
        () -> {
          var elapsedMs = (System.nanoTime() - start) / 1_000_000;
          Thread.sleep(Math.min(elapsedMs / 20, MAX_BACKOFF_MS));
          return condition.call();
        },
        state);
  }

  /** Polls like {@link #until} until the probe returns a value, and returns that value. */
  public static <T> T value(
      String description, Duration timeout, Probe<Optional<T>> probe, Supplier<String> state) {
    var start = System.nanoTime();
    Exception lastFailure = null;
    while (true) {
      try {
        var result = probe.call();
        if (result.isPresent()) {
          return result.get();
        }
        lastFailure = null;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new AssertionError("interrupted while waiting until " + description, e);
      } catch (Exception e) {
        lastFailure = e;
      }
      if (System.nanoTime() - start > timeout.toNanos()) {
        throw new AssertionError(
            "timed out after "
                + timeout.toMillis()
                + " ms waiting until "
                + description
                + "; state: "
                + state.get(),
            lastFailure);
      }
      pause();
    }
  }

  /**
   * Verifies that {@code condition} holds throughout {@code period}.
   *
   * @throws AssertionError as soon as the condition is false
   */
  public static void during(
      String description, Duration period, Probe<Boolean> condition, Supplier<String> state) {
    var start = System.nanoTime();
    while (System.nanoTime() - start < period.toNanos()) {
      try {
        if (!condition.call()) {
          throw new AssertionError(
              "condition did not hold for "
                  + period.toMillis()
                  + " ms: "
                  + description
                  + "; state: "
                  + state.get());
        }
      } catch (Exception e) {
        throw new AssertionError(
            "cannot evaluate condition: " + description + "; state: " + state.get(), e);
      }
      pause();
    }
  }

  /** Sleeps for one polling interval. */
  public static void pause() {
    try {
      Thread.sleep(POLL_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting", e);
    }
  }
}
