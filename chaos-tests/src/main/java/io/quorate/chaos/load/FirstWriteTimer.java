package io.quorate.chaos.load;

import io.quorate.client.AsyncKv;
import io.quorate.client.QuorateClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Measures how long writes are unavailable. It starts a new write every few milliseconds and
 * reports the time until the first acknowledgment.
 */
public final class FirstWriteTimer {
  private static final long INTERVAL_MS = 3;
  private static final String KEY = "chaos/first-write";

  private FirstWriteTimer() {}

  /**
   * Starts writing immediately and returns the time from {@code start}, a {@link System#nanoTime}
   * value, to the first acknowledgment.
   *
   * @throws AssertionError if no write succeeds within {@code timeout}
   */
  public static Duration after(long start, QuorateClient client, Duration timeout) {
    AsyncKv kv = client.kv().withTimeout(timeout).async();
    var acknowledged = new CompletableFuture<Long>();
    while (System.nanoTime() - start < timeout.toNanos()) {
      var _ =
          kv.put(KEY, Long.toString(System.nanoTime()))
              .thenAccept(result -> acknowledged.complete(System.nanoTime()));
      try {
        var end = acknowledged.get(INTERVAL_MS, TimeUnit.MILLISECONDS);
        return Duration.ofNanos(end - start);
      } catch (TimeoutException notYet) {
        // No write has been acknowledged yet, so the loop starts another one.
      } catch (ExecutionException e) {
        throw new AssertionError(e.getCause());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new AssertionError("interrupted", e);
      }
    }
    throw new AssertionError("no write was acknowledged within " + timeout.toMillis() + " ms");
  }
}
