package io.quorate.client.internal;

import static io.grpc.ConnectivityState.CONNECTING;
import static io.grpc.ConnectivityState.IDLE;
import static io.grpc.ConnectivityState.READY;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.proto.v1.Error;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Calls that do not travel on the stream: one question, one answer, the caller's thread waits. */
final class UnaryCalls {
  /**
   * How long the first node may take to answer a question before another is asked; the next ones
   * have longer, since each begins anew.
   */
  private static final long ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A node looks for a leader for 2 s before it says that there is none. */
  private static final long LAST_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final Backoff BACKOFF = new Backoff(10, 200);

  private final ClientContext core;

  UnaryCalls(ClientContext core) {
    this.core = core;
  }

  /**
   * A little less than the caller has, so that the server's answer arrives before the caller's own
   * time-out.
   */
  static int serverMs(Duration bound) {
    var millis = Math.min(Integer.MAX_VALUE, bound.toMillis());
    return (int) Math.max(1, millis - Math.min(100, millis / 10));
  }

  /** Asks what may be asked repeatedly: of one node after the other, until the deadline. */
  <Q, A> A ask(MethodDescriptor<Q, A> method, Q question, Duration timeout) {
    return call(method, question, timeout, true);
  }

  /** Sends what must not be sent twice: to another node only if it surely had no effect. */
  <Q, A> A send(MethodDescriptor<Q, A> method, Q command, Duration timeout) {
    return call(method, command, timeout, false);
  }

  private <Q, A> A call(
      MethodDescriptor<Q, A> method, Q request, Duration timeout, boolean repeatable) {
    var scope = new CallScope(timeout.toNanos());
    var attempts = new ArrayList<String>();
    var last = "";
    for (var count = 0; ; count++) {
      var link = connect(scope, last);
      last = link.node().address();
      var remaining = scope.deadline() - System.nanoTime();
      try {
        return once(
            link.channel(),
            method,
            request,
            repeatable ? Math.min(ATTEMPT_NANOS << Math.min(count, 8), remaining) : remaining);
      } catch (StatusRuntimeException failed) {
        var error = Failures.error(failed.getTrailers());
        attempts.add(link.node() + ": " + Failures.text(failed.getStatus(), failed.getTrailers()));
        var again = repeatable ? isAnotherWorthAsking(error) : hadNoEffect(error);
        // Cut off in the middle, a last attempt would only make an outcome unknown that is known.
        var delay = BACKOFF.delay(count) + (repeatable ? 0 : LAST_NANOS);
        remaining = scope.deadline() - System.nanoTime();
        if (!again || remaining <= delay || Thread.currentThread().isInterrupted()) {
          throw exception(failed, error, repeatable, link.node().name, attempts);
        }
        LockSupport.parkNanos(BACKOFF.delay(count));
      }
    }
  }

  /** Asks the node at {@code address} only, over a connection of its own. */
  <Q, A> A askOf(String address, MethodDescriptor<Q, A> method, Q question, Duration timeout) {
    return callOf(address, method, question, Duration.ZERO, timeout, true);
  }

  /** The same with what has an effect. */
  <Q, A> A sendTo(String address, MethodDescriptor<Q, A> method, Q command, Duration timeout) {
    return callOf(address, method, command, timeout, timeout, false);
  }

  /** All nodes that this client knows of, whether they serve it or not. */
  Collection<String> addresses() {
    var addresses = new LinkedHashSet<>(core.settings.endpoints());
    core.calls.members().topology().nodes().forEach(node -> addresses.add(node.address()));
    return addresses;
  }

  /**
   * @param patience for the node to take the connection, before anything is sent; zero = it is sent
   *     at once
   */
  <Q, A> A callOf(
      String address,
      MethodDescriptor<Q, A> method,
      Q request,
      Duration patience,
      Duration timeout,
      boolean repeatable) {
    var deadline = System.nanoTime() + timeout.toNanos();
    resolve(address, timeout);
    var channel = core.channels.open(address, timeout.toMillis());
    try {
      if (!patience.isZero()) {
        awaitReady(channel, address, Math.min(patience.toNanos(), deadline - System.nanoTime()));
      }
      return once(channel, method, request, deadline - System.nanoTime());
    } catch (StatusRuntimeException failed) {
      var text = address + ": " + Failures.text(failed.getStatus(), failed.getTrailers());
      throw exception(
          failed,
          Failures.error(failed.getTrailers()),
          repeatable,
          address,
          new ArrayList<>(List.of(text)));
    } finally {
      var unused = channel.shutdownNow();
    }
  }

  /** A process that stands still does not complete the HTTP/2 handshake. */
  private static void awaitReady(ManagedChannel channel, String address, long nanos) {
    var deadline = System.nanoTime() + nanos;
    for (var state = channel.getState(true); state != READY; state = channel.getState(true)) {
      if (state != IDLE && state != CONNECTING) {
        throw unsent(ErrorCode.UNAVAILABLE, address, "it cannot be connected to");
      }
      var changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      try {
        if (!changed.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          throw unsent(ErrorCode.TIMEOUT, address, "it does not answer");
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw unsent(ErrorCode.CANCELLED, address, "interrupted before it was asked");
      }
    }
  }

  private static QuorateException unsent(ErrorCode code, String address, String trouble) {
    return Failures.exception(ErrorDetails.of(code, Outcome.NOT_APPLIED, address + ": " + trouble));
  }

  private void resolve(String address, Duration timeout) {
    var resolution = new FutureTask<>(() -> Channels.resolve(address));
    try {
      core.loop.names().execute(resolution);
    } catch (RejectedExecutionException closed) {
      throw Failures.exception(
          ErrorDetails.of(ErrorCode.CANCELLED, Outcome.NOT_APPLIED, "this client was closed"));
    }
    ErrorCode code;
    String trouble;
    try {
      resolution.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return;
    } catch (ExecutionException failed) {
      boolean unknown = failed.getCause() instanceof UnknownHostException;
      code = unknown ? ErrorCode.UNAVAILABLE : ErrorCode.INVALID_ARGUMENT;
      trouble = unknown ? Channels.UNRESOLVED : "not an address: HOST:PORT is one";
    } catch (TimeoutException late) {
      code = ErrorCode.TIMEOUT;
      trouble = "the name was not resolved within " + timeout.toMillis() + " ms";
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      code = ErrorCode.CANCELLED;
      trouble = "interrupted before it was asked";
    }
    throw unsent(code, address, trouble);
  }

  private Connection connect(CallScope scope, String except) {
    var remaining = Duration.ofNanos(Math.max(1, scope.deadline() - System.nanoTime()));
    var wanted = new Request.Connection(ReadPreference.PRIMARY_PREFERRED, except);
    return core.block(remaining, 0, inner -> core.calls.submit(wanted, inner)).link();
  }

  private static <Q, A> A once(
      Channel channel, MethodDescriptor<Q, A> method, Q request, long nanos) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(Math.max(1, nanos), TimeUnit.NANOSECONDS);
    return ClientCalls.blockingUnaryCall(channel, method, options, request);
  }

  private static boolean isAnotherWorthAsking(@Nullable Error error) {
    return error == null
        || switch (error.getCode()) {
          case NOT_LEADER, UNAVAILABLE, OVERLOADED, TIMEOUT, DATA_CORRUPT -> true;
          default -> false;
        };
  }

  private static boolean hadNoEffect(@Nullable Error error) {
    return error != null
        && switch (error.getCode()) {
          case NOT_LEADER, UNAVAILABLE, OVERLOADED ->
              Failures.outcome(error) == io.quorate.proto.v1.Outcome.NOT_APPLIED;
          default -> false;
        };
  }

  private static QuorateException exception(
      StatusRuntimeException failed,
      @Nullable Error error,
      boolean repeatable,
      String node,
      List<String> attempts) {
    var code = error == null ? code(failed.getStatus()) : Failures.code(error.getCode());
    var unheard = failed.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
    var outcome = repeatable || unheard ? Outcome.NOT_APPLIED : outcome(error);
    var message =
        error == null
            ? Failures.text(failed.getStatus(), failed.getTrailers())
            : error.getMessage();
    if (outcome == Outcome.UNKNOWN) {
      message += "; it may have been done: look at the status";
    }
    var failure =
        new ErrorDetails(
            code,
            outcome,
            message,
            isAnotherWorthAsking(error),
            Optional.empty(),
            error == null || error.getNode().isEmpty() ? node : error.getNode(),
            attempts,
            Optional.empty(),
            failed);
    return Failures.exception(failure, error == null ? Error.getDefaultInstance() : error);
  }

  private static Outcome outcome(@Nullable Error error) {
    if (error == null) {
      return Outcome.UNKNOWN;
    }
    return switch (Failures.outcome(error)) {
      case APPLIED -> Outcome.APPLIED;
      case NOT_APPLIED -> Outcome.NOT_APPLIED;
      default -> Outcome.UNKNOWN;
    };
  }

  private static ErrorCode code(Status status) {
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> ErrorCode.TIMEOUT;
      case CANCELLED -> ErrorCode.CANCELLED;
      case INVALID_ARGUMENT, UNIMPLEMENTED -> ErrorCode.INVALID_ARGUMENT;
      case RESOURCE_EXHAUSTED -> ErrorCode.TOO_LARGE;
      case INTERNAL, UNKNOWN, DATA_LOSS -> ErrorCode.INTERNAL;
      default -> ErrorCode.UNAVAILABLE;
    };
  }
}
