package io.quorate.client.internal;

import io.quorate.client.ClientSettings;
import io.quorate.client.ErrorCode;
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
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds the state shared by all API objects of one client, and runs their calls in blocking or
 * asynchronous style. Used by application threads.
 */
final class ClientContext {
  /**
   * The extra time after its deadline that a blocking call waits for the event loop to complete it.
   * The event loop can run late on an overloaded machine.
   */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The size to pass for a call that leases and locks need, which has its own in-flight limit. */
  static final long URGENT = -1;

  final ClientSettings settings;
  final ClientEventLoop loop;
  final ChannelFactory channels;
  final CallDispatcher calls;
  final SessionTokenTracker token = new SessionTokenTracker();

  /** The number of open scans, which share one memory budget for their pages. */
  final AtomicInteger openScans = new AtomicInteger();

  /**
   * The background lease renewers that are still running, so that closing the client can stop them.
   */
  final Set<LeaseRenewer> renewers = ConcurrentHashMap.newKeySet();

  /** The watches that are still running, so that closing the client can end them. */
  final Set<WatchCall> watches = ConcurrentHashMap.newKeySet();

  /** See {@link ClientImpl#setReplyListener}. */
  volatile Consumer<Object> replyListener = reply -> {};

  private final InFlightLimiter normalCalls;
  private final InFlightLimiter urgentCalls;
  private final @Nullable CallTracer tracer;

  ClientContext(
      ClientSettings settings,
      ChannelSecurity security,
      @Nullable Executor callbacks,
      @Nullable CallTracer tracer) {
    this.tracer = tracer;
    this.settings = settings;
    loop = new ClientEventLoop(callbacks);
    channels = new ChannelFactory(loop, security, settings.clientName());
    calls =
        new CallDispatcher(
            settings, loop, channels, token, () -> renewers.forEach(LeaseRenewer::renewNow));
    normalCalls = new InFlightLimiter(settings);
    urgentCalls = new InFlightLimiter(settings);
  }

  private InFlightLimiter limiter(long bytes) {
    return bytes == URGENT ? urgentCalls : normalCalls;
  }

  /** Creates the scope of an API call. Must run on the thread that makes the call. */
  private CallScope newScope(Duration timeout) {
    return new CallScope(timeout.toNanos(), tracer == null ? null : tracer.inCurrentContext());
  }

  /**
   * Starts an asynchronous call. The returned future completes on the callback executor, so it is
   * safe to expose to the application. It fails immediately if the in-flight limit has been
   * reached.
   */
  <T> CompletableFuture<T> async(
      Duration timeout, long bytes, Function<CallScope, CompletableFuture<T>> body) {
    var scope = newScope(timeout);
    var future = new CallFuture<T>(scope);
    try {
      limiter(bytes).acquireNow(bytes);
    } catch (QuorateException e) {
      future.completeExceptionally(e);
      return future;
    }
    var unused =
        begin(
            bytes,
            scope,
            body,
            (result, failure) ->
                loop.runCallback(() -> {
                  if (failure == null) {
                    future.complete(result);
                  } else if (unwrap(failure) instanceof QuorateException e
                      && e.code() == ErrorCode.CANCELLED) {
                    // This thread may have overtaken the one that is canceling the future.
                    future.cancel(false);
                  } else {
                    future.completeExceptionally(unwrap(failure));
                  }
                }));
    return future;
  }

  /**
   * Starts a call that the in-flight limiter has admitted, and releases its permits when the call
   * completes or fails to start.
   *
   * @param onComplete the callback to run after the permits have been released
   */
  private <T> CompletableFuture<T> begin(
      long bytes,
      CallScope scope,
      Function<CallScope, CompletableFuture<T>> body,
      BiConsumer<T, @Nullable Throwable> onComplete) {
    try {
      return body.apply(scope)
          .whenComplete((result, failure) -> {
            limiter(bytes).release(bytes);
            onComplete.accept(result, failure);
          });
    } catch (Throwable e) {
      limiter(bytes).release(bytes);
      throw e;
    }
  }

  /** The future returned to the application. Cancelling it also cancels the underlying call. */
  private final class CallFuture<T> extends CompletableFuture<T> {
    private final CallScope scope;

    CallFuture(CallScope scope) {
      this.scope = scope;
    }

    @Override
    public boolean cancel(boolean mayInterrupt) {
      // Stop the call first, because dependent actions run inside super.cancel and may block.
      if (!isDone()) {
        calls.cancel(scope);
      }
      return super.cancel(mayInterrupt);
    }
  }

  /** Runs a call and blocks until it completes. */
  <T> T block(Duration timeout, long bytes, Function<CallScope, CompletableFuture<T>> body) {
    return begin(timeout, bytes, body).await();
  }

  /** Runs a cleanup call and blocks until it completes, even if the thread is interrupted. */
  <T> T blockUninterruptibly(Duration timeout, Function<CallScope, CompletableFuture<T>> body) {
    var scope = newScope(timeout);
    var result =
        Uninterruptibly.call(() -> {
          urgentCalls.acquire(URGENT, scope);
          return begin(URGENT, scope, body, (value, failure) -> {});
        });
    return Uninterruptibly.call(() -> get(result, scope));
  }

  /**
   * A call in progress, whose result a thread can wait for later. The {@code result} future
   * completes on the event loop, so it must not be exposed to application code, which could block
   * the loop.
   */
  record Pending<T>(ClientContext context, CallScope scope, CompletableFuture<T> result) {
    T await() {
      try {
        return get(result, scope);
      } catch (InterruptedException interrupted) {
        // Cancel the call. The event loop then fails the call promptly, with an exception that
        // says whether the write may have been applied.
        context.calls.cancel(scope);
        try {
          return result.join();
        } catch (CompletionException failed) {
          throw withCallerStack(failed);
        } finally {
          Thread.currentThread().interrupt();
        }
      }
    }
  }

  /** Starts a call. Blocks only while the client is at its limit of in-flight calls. */
  <T> Pending<T> begin(
      Duration timeout, long bytes, Function<CallScope, CompletableFuture<T>> body) {
    var scope = newScope(timeout);
    try {
      limiter(bytes).acquire(bytes, scope);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw ErrorMapper.notApplied(ErrorCode.CANCELLED, "interrupted before the request was sent");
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
        throw withCallerStack(failed);
      } catch (TimeoutException e) {
        // Report a timeout only if the deadline has not moved. A call that sends several requests,
        // such as a large delete, restarts its timeout after each request.
        if (scope.deadline() == deadline) {
          throw stalled(scope.current());
        }
      }
    }
  }

  /**
   * Returns the timeout error for a call that the event loop failed to complete by its deadline.
   */
  private static QuorateException stalled(@Nullable Call call) {
    return ErrorMapper.exception(
        new Results.ErrorDetails(
            ErrorCode.TIMEOUT,
            call == null || call.isWrite() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
            "the client's I/O thread did not respond before the timeout; the process may be starved"
                + " of CPU time or paused, or a callback may be blocking the thread",
            true,
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.ofNullable(call == null ? null : call.operationId()),
            null));
  }

  /**
   * Converts a failure for rethrowing, replacing the event loop's stack trace with the caller's.
   */
  static QuorateException withCallerStack(Throwable failed) {
    var cause = unwrap(failed);
    if (cause instanceof QuorateException exception) {
      exception.setStackTrace(Thread.currentThread().getStackTrace());
      return exception;
    }
    return internalError(cause);
  }

  static Throwable unwrap(Throwable failure) {
    var cause = failure.getCause();
    return (failure instanceof CompletionException || failure instanceof ExecutionException)
            && cause != null
        ? cause
        : failure;
  }

  static QuorateException internalError(Throwable cause) {
    return ErrorMapper.exception(
        new Results.ErrorDetails(
            ErrorCode.INTERNAL,
            Outcome.UNKNOWN,
            "internal error in the client (please report this bug): " + cause,
            false,
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            cause));
  }
}
