package io.quorate.harness.load;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/** A fake store whose operations complete only when the test completes them. Not thread-safe. */
final class FakeTarget implements LoadTarget {
  private final ArrayDeque<CompletableFuture<Object>> outstanding = new ArrayDeque<>();
  private int requestCount;
  private int synchronousRemaining;
  private int maxOutstanding;

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return submit();
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return submit();
  }

  private CompletableFuture<?> submit() {
    requestCount++;
    if (synchronousRemaining > 0) {
      synchronousRemaining--;
      return CompletableFuture.completedFuture("done");
    }
    var future = new CompletableFuture<>();
    outstanding.add(future);
    maxOutstanding = Math.max(maxOutstanding, outstanding.size());
    return future;
  }

  /** Makes the given number of subsequent operations complete synchronously. */
  void completeSynchronously(int operations) {
    synchronousRemaining = operations;
  }

  /** Completes the oldest outstanding operation successfully. */
  void completeNext() {
    outstanding.remove().complete("done");
  }

  void failNext() {
    outstanding.remove().completeExceptionally(new IllegalStateException("no"));
  }

  int requestCount() {
    return requestCount;
  }

  int outstanding() {
    return outstanding.size();
  }

  int maxOutstanding() {
    return maxOutstanding;
  }
}
