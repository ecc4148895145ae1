package io.quorate.server.request.read;

import io.quorate.server.concurrent.NodeThreads;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets concurrent callers share one execution of an asynchronous operation, such as a request to
 * the leader. Each execution is called a round, and at most one round is in flight. Callers that
 * arrive during a round share the next one, so a caller never gets the result of a round that
 * started before its call. Thread-safe.
 */
public final class RequestCoalescer<T> {
  private final Supplier<CompletableFuture<T>> round;
  private @Nullable CompletableFuture<T> queued; // guarded by this
  private boolean running; // guarded by this

  /**
   * Creates a coalescer that lets concurrent callers share executions of the given operation.
   *
   * @param round starts one execution of the operation and returns a future that must complete in
   *     bounded time
   */
  public RequestCoalescer(Supplier<CompletableFuture<T>> round) {
    this.round = round;
  }

  /**
   * Requests an execution of the operation that starts after this call, and returns its result. The
   * future is shared with other callers, so the caller must not complete it.
   */
  public CompletableFuture<T> join() {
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
   * Executes the operation repeatedly until no caller is waiting for another execution. Uses a
   * loop, because recursion could overflow the stack if the operation completes synchronously.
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
