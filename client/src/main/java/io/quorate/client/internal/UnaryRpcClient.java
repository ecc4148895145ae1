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
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.WhoAmIRequest;
import io.quorate.retry.Backoff;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes unary gRPC calls, which bypass the shared stream and block the calling thread. Thread-safe.
 */
final class UnaryRpcClient {
  /**
   * The timeout of the first attempt of an idempotent request, after which another node is tried.
   * Later attempts get longer timeouts, because each starts from scratch.
   */
  private static final long FIRST_ATTEMPT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * The minimum time that must remain before the deadline for a non-idempotent request to be
   * retried. A node may wait 2 s for a leader before it rejects the request, and timing out during
   * that wait would leave the outcome unknown.
   */
  private static final long MIN_RETRY_TIME_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The advice that ends the message of a request with an unknown outcome. */
  static final String CHECK_STATUS = "check the cluster status to find out";

  private static final Backoff BACKOFF = new Backoff(10, 200);

  private final ClientContext context;

  UnaryRpcClient(ClientContext context) {
    this.context = context;
  }

  /**
   * Returns the timeout in milliseconds to send to the server. It is slightly shorter than the
   * caller's, so that the server's response arrives before the caller times out.
   */
  static int serverTimeoutMs(Duration timeout) {
    var millis = Math.min(Integer.MAX_VALUE, timeout.toMillis());
    return (int) Math.max(1, millis - Math.min(100, millis / 10));
  }

  /** Returns the cluster's status as any reachable node reports it. */
  ClusterStatus status(Duration timeout) {
    return query(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), timeout);
  }

  /** Sends an idempotent request, retrying on other nodes until the deadline. */
  <Q, A> A query(MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    return call(method, request, timeout, true);
  }

  /**
   * Sends a non-idempotent request. Retries on another node only if the previous attempt definitely
   * had no effect.
   */
  <Q, A> A send(MethodDescriptor<Q, A> method, Q command, Duration timeout) {
    return call(method, command, timeout, false);
  }

  private <Q, A> A call(
      MethodDescriptor<Q, A> method, Q request, Duration timeout, boolean idempotent) {
    var scope = new CallScope(timeout.toNanos());
    var attempts = new ArrayList<String>();
    var last = "";
    context.channels.security.refresh();
    for (var count = 0; ; count++) {
      var connection = connect(scope, last);
      last = connection.node().address();
      var remaining = scope.deadline() - System.nanoTime();
      try {
        var limit =
            idempotent
                ? Math.min(FIRST_ATTEMPT_TIMEOUT_NANOS << Math.min(count, 8), remaining)
                : remaining;
        Supplier<A> attempt = () -> callOnce(connection.channel(), method, request, limit);
        return idempotent ? attempt.get() : connection.runCommand(attempt);
      } catch (StatusRuntimeException failed) {
        var error = context.channels.security.withHint(StatusDetails.error(failed.getTrailers()));
        attempts.add(
            connection.node()
                + ": "
                + ErrorMapper.text(last, failed.getStatus(), failed.getTrailers()));
        var retry = idempotent ? isRetryable(error) : hadNoEffect(error);
        // Do not retry if the deadline is too close. The client knows that the request has had no
        // effect so far, but the outcome would be unknown if the retry timed out.
        var backoff = BACKOFF.delay(count) + retryAfter(error).map(Duration::toNanos).orElse(0L);
        var delay = backoff + (idempotent ? 0 : MIN_RETRY_TIME_NANOS);
        remaining = scope.deadline() - System.nanoTime();
        if (!retry || remaining <= delay || Thread.currentThread().isInterrupted()) {
          throw exception(failed, error, idempotent, connection.node().name, last, attempts);
        }
        LockSupport.parkNanos(backoff);
      }
    }
  }

  /**
   * Sends an idempotent request to the node at {@code address} only, over a dedicated connection.
   */
  <Q, A> A queryNode(String address, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
    return callNode(address, method, request, Duration.ZERO, timeout, true);
  }

  /**
   * Sends a non-idempotent request to the node at {@code address} only, over a dedicated
   * connection.
   */
  <Q, A> A sendToNode(String address, MethodDescriptor<Q, A> method, Q command, Duration timeout) {
    return callNode(address, method, command, timeout, timeout, false);
  }

  /** Returns the addresses of all nodes known to this client, whether or not they are connected. */
  Collection<String> addresses() {
    var addresses = new LinkedHashSet<>(context.settings.endpoints());
    context.calls.members().topology().nodes().forEach(node -> addresses.add(node.address()));
    return addresses;
  }

  /**
   * Sends a request to the node at {@code address} over a dedicated connection.
   *
   * @param connectTimeout how long to wait for the connection before sending the request, or zero
   *     to send it without waiting
   */
  <Q, A> A callNode(
      String address,
      MethodDescriptor<Q, A> method,
      Q request,
      Duration connectTimeout,
      Duration timeout,
      boolean idempotent) {
    var deadline = System.nanoTime() + timeout.toNanos();
    resolve(address, timeout);
    context.channels.security.refresh();
    var channel = context.channels.open(address, timeout.toMillis());
    try {
      if (!connectTimeout.isZero()) {
        awaitReady(
            channel, address, Math.min(connectTimeout.toNanos(), deadline - System.nanoTime()));
      }
      return callOnce(channel, method, request, deadline - System.nanoTime());
    } catch (StatusRuntimeException failed) {
      // On an established TLS connection, an alert does not prove that the request had no effect.
      // An error from the server may quote a handshake failure of its own, with another node.
      if (StatusDetails.error(failed.getTrailers()) == null
          && (idempotent || !context.channels.security.usesTls())) {
        throwIfHandshakeFailed(address, failed);
      }
      var text =
          address + ": " + ErrorMapper.text(address, failed.getStatus(), failed.getTrailers());
      throw exception(
          failed,
          context.channels.security.withHint(StatusDetails.error(failed.getTrailers())),
          idempotent,
          address,
          address,
          new ArrayList<>(List.of(text)));
    } finally {
      var unused = channel.shutdownNow();
    }
  }

  /**
   * Blocks until the channel is connected. A paused process fails this check, because it cannot
   * complete the HTTP/2 handshake.
   */
  private void awaitReady(ManagedChannel channel, String address, long nanos) {
    var deadline = System.nanoTime() + nanos;
    for (var state = channel.getState(true); state != READY; state = channel.getState(true)) {
      if (state != IDLE && state != CONNECTING) {
        try {
          // gRPC reveals why a connection failed only by failing a call, so make a harmless one.
          var unused =
              callOnce(
                  channel,
                  AuthGrpc.getWhoAmIMethod(),
                  WhoAmIRequest.getDefaultInstance(),
                  deadline - System.nanoTime());
        } catch (StatusRuntimeException failed) {
          throwIfHandshakeFailed(address, failed);
        }
        throw notSent(ErrorCode.UNAVAILABLE, address, "connection failed");
      }
      var changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      try {
        if (!changed.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          throw notSent(ErrorCode.TIMEOUT, address, "connection timed out");
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw notSent(ErrorCode.CANCELLED, address, "interrupted before the request was sent");
      }
    }
  }

  private void throwIfHandshakeFailed(String address, StatusRuntimeException failed) {
    var error = context.channels.security.handshakeError(failed.getStatus());
    if (error != null) {
      throw notSent(ErrorCode.UNAUTHENTICATED, address, error.getMessage());
    }
  }

  private static QuorateException notSent(ErrorCode code, String address, String reason) {
    return ErrorMapper.notApplied(code, address + ": " + reason);
  }

  private void resolve(String address, Duration timeout) {
    var resolution = new FutureTask<>(() -> context.channels.resolve(address));
    try {
      context.loop.dnsExecutor().execute(resolution);
    } catch (RejectedExecutionException e) {
      throw ErrorMapper.notApplied(ErrorCode.CANCELLED, "the client is closed");
    }
    ErrorCode code;
    String reason;
    try {
      resolution.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      return;
    } catch (ExecutionException failed) {
      boolean unknown = failed.getCause() instanceof UnknownHostException;
      code = unknown ? ErrorCode.UNAVAILABLE : ErrorCode.INVALID_ARGUMENT;
      reason = unknown ? ChannelFactory.UNRESOLVED_MESSAGE : "invalid address; expected HOST:PORT";
    } catch (TimeoutException late) {
      code = ErrorCode.TIMEOUT;
      reason = "DNS lookup timed out after " + timeout.toMillis() + " ms";
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      code = ErrorCode.CANCELLED;
      reason = "interrupted before the request was sent";
    }
    throw notSent(code, address, reason);
  }

  private Connection connect(CallScope scope, String except) {
    var remaining = Duration.ofNanos(Math.max(1, scope.deadline() - System.nanoTime()));
    var request = new Request.Connection(except);
    return context
        .block(remaining, ClientContext.URGENT, inner -> context.calls.submit(request, inner))
        .connection();
  }

  private <Q, A> A callOnce(Channel channel, MethodDescriptor<Q, A> method, Q request, long nanos) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(Math.max(1, nanos), TimeUnit.NANOSECONDS);
    return report(ClientCalls.blockingUnaryCall(channel, method, options, request));
  }

  /** Passes a reply, or the combination of several replies, to the listener, and returns it. */
  <A> A report(A reply) {
    context.replyListener.accept(reply);
    return reply;
  }

  private static Optional<Duration> retryAfter(@Nullable Error error) {
    return error == null
            || error.getCode() != io.quorate.proto.v1.ErrorCode.OVERLOADED
            || error.getRetryAfterMs() <= 0
        ? Optional.empty()
        : Optional.of(Duration.ofMillis(error.getRetryAfterMs()));
  }

  private static boolean isRetryable(@Nullable Error error) {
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
              ErrorMapper.outcome(error) == io.quorate.proto.v1.Outcome.NOT_APPLIED;
          default -> false;
        };
  }

  private static QuorateException exception(
      StatusRuntimeException failed,
      @Nullable Error error,
      boolean idempotent,
      String node,
      String address,
      List<String> attempts) {
    var code = error == null ? code(failed.getStatus()) : ErrorMapper.code(error.getCode());
    var unimplemented = failed.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
    var outcome = idempotent || unimplemented ? Outcome.NOT_APPLIED : outcome(error);
    var message =
        error == null
            ? ErrorMapper.text(address, failed.getStatus(), failed.getTrailers())
            : error.getMessage();
    if (outcome == Outcome.UNKNOWN) {
      message += "; the operation may have been applied: " + CHECK_STATUS;
    }
    var failure =
        new Results.ErrorDetails(
            code,
            outcome,
            message,
            isRetryable(error),
            retryAfter(error),
            Optional.of(error == null || error.getNode().isEmpty() ? node : error.getNode()),
            List.copyOf(attempts),
            Optional.empty(),
            failed);
    return ErrorMapper.exception(failure, error == null ? Error.getDefaultInstance() : error);
  }

  private static Outcome outcome(@Nullable Error error) {
    if (error == null) {
      return Outcome.UNKNOWN;
    }
    return switch (ErrorMapper.outcome(error)) {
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
