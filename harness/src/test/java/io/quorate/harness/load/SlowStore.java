package io.quorate.harness.load;

import java.util.concurrent.CompletableFuture;

/**
 * A fake store in which each operation takes 100 ms. After a simulated crash, operations fail with
 * a timeout of 5 s. Not thread-safe.
 */
final class SlowStore implements LoadTarget {
  static final long TIMEOUT_MS = 5_000;

  private static final long LATENCY_MS = 100;

  private final FakeClock clock;
  private boolean dead;
  private boolean unresponsive;
  private int failuresRemaining;

  SlowStore(FakeClock clock) {
    this.clock = clock;
  }

  /** Simulates a crash after the given delay. */
  void crashAfter(long ms) {
    clock.schedule(ms, () -> dead = true);
  }

  /** Simulates a hang. Operations sent after the given delay never complete. */
  void hangAfter(long ms) {
    clock.schedule(ms, () -> unresponsive = true);
  }

  /** Makes the given number of subsequent operations fail. */
  void failNext(int operations) {
    failuresRemaining = operations;
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return submit();
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return submit();
  }

  private CompletableFuture<?> submit() {
    var future = new CompletableFuture<>();
    if (unresponsive) return future;
    if (dead) {
      clock.schedule(TIMEOUT_MS, () -> fail(future));
    } else if (failuresRemaining > 0) {
      failuresRemaining--;
      clock.schedule(LATENCY_MS, () -> fail(future));
    } else {
      clock.schedule(LATENCY_MS, () -> future.complete("done"));
    }
    return future;
  }

  private static void fail(CompletableFuture<?> future) {
    future.completeExceptionally(new IllegalStateException("no"));
  }

  @Override
  public OperationFailure failure(Throwable cause) {
    return new OperationFailure("TIMEOUT", true);
  }
}
