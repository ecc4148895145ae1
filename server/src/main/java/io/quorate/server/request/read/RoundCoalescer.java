package io.quorate.server.request.read;

import io.quorate.server.concurrent.NodeThreads;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces concurrent requests for an asynchronous operation into shared rounds. At most one round
 * is in flight, and all callers that arrive in the meantime share the next round. A caller never
 * joins a round that started before it arrived. Thread-safe.
 */
final class RoundCoalescer<T> {
  private final Supplier<CompletableFuture<T>> round;
  private @Nullable CompletableFuture<T> queued; // guarded by this
  private boolean running; // guarded by this

  /**
   * Creates a coalescer.
   *
   * @param round starts a round and returns a future that must complete in bounded time
   */
  RoundCoalescer(Supplier<CompletableFuture<T>> round) {
    this.round = round;
  }

  /**
   * Returns the result of a round that starts after this call. The future is shared with other
   * callers and must not be completed by the caller.
   */
  CompletableFuture<T> join() {
    CompletableFuture<T> joined;
    boolean first;
    synchronized (this) {
      if (queued == null) {
        queued = new CompletableFuture<>();
      }
      joined = queued;
      first = !running;
      running = true;
    }
    if (first) {
      run();
    }
    return joined;
  }

  /**
   * Runs the queued rounds. Uses a loop because rounds that complete synchronously would overflow
   * the stack if this method recursed.
   */
  private void run() {
    for (CompletableFuture<T> next = take(); next != null; next = take()) {
      CompletableFuture<T> shared = next;
      CompletableFuture<T> outcome = begin();
      if (!outcome.isDone()) {
        NodeThreads.whenDone(
            outcome,
            (result, failure) -> {
              finish(shared, result, failure);
              run();
            });
        return;
      }
      NodeThreads.whenDone(outcome, (result, failure) -> finish(shared, result, failure));
    }
  }

  private synchronized @Nullable CompletableFuture<T> take() {
    CompletableFuture<T> next = queued;
    queued = null;
    running = next != null;
    return next;
  }

  private CompletableFuture<T> begin() {
    try {
      return round.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static <T> void finish(
      CompletableFuture<T> shared, T result, @Nullable Throwable failure) {
    if (failure == null) {
      shared.complete(result);
    } else {
      shared.completeExceptionally(failure);
    }
  }
}
