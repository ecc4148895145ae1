package io.quorate.client.internal;

import io.quorate.client.ClientSettings;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What all views share: the calls, and the two ways to wait for them. */
final class ClientContext {
  /**
   * How much longer than its deadline a blocking call waits for the loop, which a stalled machine
   * may delay.
   */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  final ClientSettings settings;
  final ClientEventLoop loop;
  final Channels channels;
  final CallDispatcher calls;
  final SessionToken token = new SessionToken();

  /** How many are open: they share the memory that pages may take. */
  final AtomicInteger scans = new AtomicInteger();

  /** Those that have not ended. */
  final Set<LeaseRenewer> keepers = ConcurrentHashMap.newKeySet();

  private final InFlightLimiter admission;

  ClientContext(ClientSettings settings, @Nullable Executor callbacks) {
    this.settings = settings;
    loop = new ClientEventLoop(callbacks);
    channels = new Channels(loop);
    calls = new CallDispatcher(settings, loop, channels, token);
    admission = new InFlightLimiter(settings);
  }

  /**
   * Starts it, fails at once when too much is in flight, and completes the result where users may
   * depend on it.
   */
  <T> CompletableFuture<T> async(
      Duration timeout, long bytes, Function<CallScope, CompletableFuture<T>> body) {
    var scope = new CallScope(timeout.toNanos());
    var shown = new Shown<T>(scope);
    try {
      admission.enter(bytes);
    } catch (QuorateException full) {
      shown.completeExceptionally(full);
      return shown;
    }
    var unused =
        begin(
            bytes,
            scope,
            body,
            (result, failure) ->
                loop.callBack(
                    () -> {
                      if (failure == null) {
                        shown.complete(result);
                      } else {
                        shown.completeExceptionally(unwrap(failure));
                      }
                    }));
    return shown;
  }

  /**
   * Begins what was admitted; its room is free again when it ends, or cannot even begin.
   *
   * @param then hears the end after that
   */
  private <T> CompletableFuture<T> begin(
      long bytes,
      CallScope scope,
      Function<CallScope, CompletableFuture<T>> body,
      BiConsumer<T, @Nullable Throwable> then) {
    try {
      return body.apply(scope)
          .whenComplete(
              (result, failure) -> {
                admission.leave(bytes);
                then.accept(result, failure);
              });
    } catch (Throwable unfit) {
      admission.leave(bytes);
      throw unfit;
    }
  }

  /** What the user holds: cancelling it gives the call up. */
  private final class Shown<T> extends CompletableFuture<T> {
    private final CallScope scope;

    Shown(CallScope scope) {
      this.scope = scope;
    }

    @Override
    public boolean cancel(boolean mayInterrupt) {
      var cancelled = super.cancel(mayInterrupt);
      if (cancelled) {
        calls.cancel(scope);
      }
      return cancelled;
    }
  }

  /** Runs it and waits. */
  <T> T block(Duration timeout, long bytes, Function<CallScope, CompletableFuture<T>> body) {
    return begin(timeout, bytes, body).await();
  }

  /**
   * A call that somebody will wait for. Not for users' eyes: {@code result} completes on the loop.
   */
  record Pending<T>(ClientContext core, CallScope scope, CompletableFuture<T> result) {
    T await() {
      try {
        return get(result, scope);
      } catch (InterruptedException interrupted) {
        // The loop ends the call at once, and knows what became of it.
        core.calls.cancel(scope);
        try {
          return result.join();
        } catch (CompletionException failed) {
          throw rethrown(failed);
        } finally {
          Thread.currentThread().interrupt();
        }
      }
    }
  }

  /** Begins it, and waits for no more than room for it. */
  <T> Pending<T> begin(
      Duration timeout, long bytes, Function<CallScope, CompletableFuture<T>> body) {
    var scope = new CallScope(timeout.toNanos());
    try {
      admission.await(bytes, scope);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw ended(ErrorCode.CANCELLED, Outcome.NOT_APPLIED, "interrupted before it was sent");
    }
    return new Pending<>(this, scope, begin(bytes, scope, body, (value, failure) -> {}));
  }

  private static <T> T get(CompletableFuture<T> result, CallScope scope)
      throws InterruptedException {
    while (true) {
      var deadline = scope.deadline();
      try {
        return result.get(deadline - System.nanoTime() + GRACE_NANOS, TimeUnit.NANOSECONDS);
      } catch (ExecutionException failed) {
        throw rethrown(failed);
      } catch (TimeoutException late) {
        if (scope.deadline() == deadline) { // otherwise the timeout was restarted
          throw stalled(scope.current());
        }
      }
    }
  }

  /** The loop did not even end the call. */
  private static QuorateException stalled(@Nullable Call call) {
    return Failures.exception(
        new ErrorDetails(
            ErrorCode.TIMEOUT,
            call == null || call.isWrite() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
            "the client's I/O thread did not respond before the timeout; the process may be starved"
                + " of CPU time or paused, or a callback may be blocking the thread",
            true,
            Optional.empty(),
            "",
            List.of(),
            Optional.ofNullable(call == null ? null : call.operationId()),
            null));
  }

  /** The failure, with the stack of the caller instead of the loop's. */
  static QuorateException rethrown(Throwable failed) {
    var cause = unwrap(failed);
    if (cause instanceof QuorateException known) {
      known.setStackTrace(Thread.currentThread().getStackTrace());
      return known;
    }
    return bug(cause);
  }

  static Throwable unwrap(Throwable failure) {
    var cause = failure.getCause();
    return (failure instanceof CompletionException || failure instanceof ExecutionException)
            && cause != null
        ? cause
        : failure;
  }

  static QuorateException bug(Throwable cause) {
    return Failures.exception(
        new ErrorDetails(
            ErrorCode.INTERNAL,
            Outcome.UNKNOWN,
            "a bug in the client, please report it: " + cause,
            false,
            Optional.empty(),
            "",
            List.of(),
            Optional.empty(),
            cause));
  }

  private static QuorateException ended(ErrorCode code, Outcome outcome, String why) {
    return Failures.exception(ErrorDetails.of(code, outcome, why));
  }
}
