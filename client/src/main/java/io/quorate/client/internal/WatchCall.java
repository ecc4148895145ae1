package io.quorate.client.internal;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.ErrorCode;
import io.quorate.client.QuorateException;
import io.quorate.client.WatchHandle;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.retry.Backoff;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * A watch has two positions. The request's cursor is that of the last response in the buffer, and
 * a new stream resumes there. The buffer's cursor is that of the last delivered event, and is the
 * only one that the application sees. The buffer outlives the streams, so every response enters it
 * exactly once, wherever a stream is cut.
 *
 * A node sends a response at least every second. Silence therefore means that the node has failed,
 * but only while a response is requested: a full buffer stops the requests, and HTTP/2 flow control
 * then stops the node.
 */
/**
 * Keeps one watch connected to a node, and fills its {@link WatchBuffer}. The private methods run
 * on the event loop; the others are thread-safe.
 */
final class WatchCall implements WatchHandle {
  private static final Logger log = LoggerFactory.getLogger(WatchCall.class);
  private static final Backoff BACKOFF = new Backoff(10, 1_000);

  /** How long a node may be silent. The limit doubles if that happens repeatedly. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final int MAX_DOUBLINGS = 4;

  final WatchBuffer buffer;

  private final ClientContext context;
  private final CallOptions options;
  private final @Nullable ConsistencyToken session;
  private final CompletableFuture<Void> established = new CompletableFuture<>();
  private volatile Runnable onChange = () -> {};
  private WatchRequest request;
  private @Nullable Stream stream;

  /** The failed attempts since the watch was started or was last connected. */
  private Call attempts;

  /** The number of streams that have failed since one got past its first response. */
  private int failures;

  /** How many of those streams timed out. */
  private int timeouts;

  private boolean warned;

  WatchCall(ClientContext context, CallOptions options, WatchRequest request, boolean progress) {
    this.context = context;
    this.options = options;
    session = context.token.get();
    this.request = request.toBuilder().setOptions(KvCalls.readOptions(options, session)).build();
    buffer = new WatchBuffer(progress, () -> context.loop.tryExecute(this::requestMore));
    attempts = newAttempts();
  }

  /** Starts the watch without waiting for it. */
  void start() {
    context.watches.add(this);
    if (!context.loop.tryExecute(this::connect)) {
      fail(CallFailure.closed(attempts));
    }
  }

  /** Starts the watch and waits until it is established. */
  void startAndAwait() {
    start();
    try {
      established.get();
    } catch (ExecutionException failed) {
      throw ClientContext.withCallerStack(failed);
    } catch (InterruptedException e) {
      close();
      throw interrupted();
    }
  }

  /** Restores the thread's interrupt status, and returns the exception that reports it. */
  static QuorateException interrupted() {
    Thread.currentThread().interrupt();
    return ErrorMapper.notApplied(ErrorCode.CANCELLED, "interrupted while waiting for a watch");
  }

  /** Sets the callback that runs when the buffer has received a response or an error, or closed. */
  void onChange(Runnable callback) {
    onChange = callback;
  }

  @Override
  public String cursor() {
    return buffer.cursor();
  }

  @Override
  public void close() {
    buffer.close();
    context.watches.remove(this);
    if (!established.isDone()) {
      established.completeExceptionally(
          ErrorMapper.notApplied(ErrorCode.UNAVAILABLE, "the client is closed"));
    }
    context.loop.tryExecute(this::endStream);
    onChange.run();
  }

  private void fail(QuorateException error) {
    context.watches.remove(this);
    buffer.fail(error);
    established.completeExceptionally(error);
    onChange.run();
  }

  private Call newAttempts() {
    return new Call(new Request.Watch(options.preference(), Set.of(), null), newScope());
  }

  private CallScope newScope() {
    return new CallScope(options.timeout().toNanos());
  }

  private long remainingNanos() {
    return attempts.scope.deadline() - System.nanoTime();
  }

  private void connect() {
    if (buffer.isClosed()) {
      return;
    }
    var resuming = established.isDone();
    if (remainingNanos() <= 0 && !resuming) {
      fail(CallFailure.timedOut(attempts));
      return;
    }
    if (remainingNanos() <= 0 && !warned) {
      warned = true;
      var error = attempts.lastError;
      log.warn(
          "a watch is disconnected and keeps trying to resume: {}",
          error == null
              ? String.join("; ", new LinkedHashSet<>(attempts.history()))
              : ErrorMapper.text(error));
    }
    var route = new Request.Watch(options.preference(), attempts.failedNodes, attempts.lastNode);
    var unused =
        context
            .calls
            .submit(route, resuming ? newScope() : attempts.scope)
            .whenComplete(this::onRouted);
  }

  private void onRouted(@Nullable Response response, @Nullable Throwable failure) {
    if (buffer.isClosed()) {
      return;
    }
    if (response != null) {
      stream = new Stream(response.connection());
      stream.start();
    } else if (failure instanceof QuorateException error) {
      // If a node has refused a new watch, connect() reports that error instead of this timeout.
      var canRetry = established.isDone() || attempts.lastError != null;
      if (!canRetry || isFinal(error.code()) || context.calls.isClosed()) {
        fail(error);
      } else {
        error.attempts().forEach(attempts::addHistory);
        reconnectLater(0);
      }
    }
  }

  private static boolean isFinal(ErrorCode code) {
    return switch (code) {
      case CURSOR_EXPIRED,
          FUTURE_REVISION,
          ROLLED_BACK,
          WRITE_LOST,
          WRONG_CLUSTER,
          UNAUTHENTICATED,
          PERMISSION_DENIED,
          INVALID_ARGUMENT,
          REFUSED,
          TOO_LARGE ->
          true;
      default -> false;
    };
  }

  private void onStreamFailed(Stream failed, String reason, @Nullable Error error) {
    endStream();
    if (buffer.isClosed()) {
      return;
    }
    if (failed.confirmed) {
      attempts = newAttempts();
    }
    var node = failed.connection.node();
    log.debug("a watch on {} was interrupted: {}", node, reason);
    attempts.addHistory(node + ": " + reason);
    attempts.lastNode = node;
    var failedBefore = !attempts.failedNodes.add(node);
    if (error == null) {
      reconnectLater(0);
      return;
    }
    attempts.lastError = error;
    var code = ErrorMapper.code(error.getCode());
    var resuming = established.isDone();
    if (code == ErrorCode.UNAUTHENTICATED
        && failed.connection.mayHaveOlderCredentials(attempts.started)) {
      // The certificate or token may have been rotated. A new connection uses the current files.
      failed.connection.close(reason);
      reconnectLater(0);
    } else if (isFinal(code) || (code == ErrorCode.OVERLOADED && failedBefore && !resuming)) {
      var exception = CallFailure.rejected(attempts, error, false);
      KvCalls.resetTokenIfLost(context, session, request.getOptions(), exception);
      fail(exception);
    } else {
      timeouts += code == ErrorCode.TIMEOUT ? 1 : 0;
      reconnectLater(resuming ? TimeUnit.MILLISECONDS.toNanos(error.getRetryAfterMs()) : 0);
    }
  }

  private void reconnectLater(long extraNanos) {
    var delay = BACKOFF.delay(failures++) + extraNanos;
    var unused =
        context.loop.schedule(
            this::connect, established.isDone() ? delay : Math.min(delay, remainingNanos()));
  }

  private void onResponse(WatchResponse response) {
    var resume = request.toBuilder().setCursor(response.getCursor());
    if (resume.getOptions().hasToken()) {
      // The cursor supersedes the token, whose write could be lost without affecting this watch.
      resume.getOptionsBuilder().clearToken().setConsistency(Consistency.SESSION);
    }
    request = resume.build();
    if (buffer.add(response)) {
      requestMore();
    }
    established.complete(null);
    onChange.run();
  }

  private void requestMore() {
    if (stream != null) {
      stream.requestResponse();
    }
  }

  private void endStream() {
    var ended = stream;
    stream = null;
    if (ended != null) {
      ended.cancel();
    }
  }

  /** One gRPC call of the watch. Its callbacks are ignored once it has been replaced. */
  private final class Stream extends ClientCall.Listener<WatchResponse> {
    final Connection connection;
    private final ClientCall<WatchRequest, WatchResponse> call;

    /** Whether the node has sent its first response. */
    boolean confirmed;

    private boolean requested;
    private long requestedNanos;
    private @Nullable Future<?> timer;

    Stream(Connection connection) {
      this.connection = connection;
      call = connection.channel().newCall(WatchGrpc.getWatchMethod(), io.grpc.CallOptions.DEFAULT);
    }

    void start() {
      var message = request.toBuilder();
      message
          .getOptionsBuilder()
          .setTimeoutMs(UnaryRpcClient.serverTimeoutMs(Duration.ofNanos(silenceLimit())));
      call.start(this, new Metadata());
      // A call on a closed connection fails at once, which also cancels it.
      if (stream == this) {
        requestResponse();
        call.sendMessage(message.build());
      }
      if (stream == this) {
        call.halfClose();
      }
    }

    private long silenceLimit() {
      var doublings = Math.min(timeouts, MAX_DOUBLINGS);
      if (established.isDone()) {
        return SILENCE_NANOS << doublings;
      }
      // Leave time to try another node before the caller's timeout.
      var limit = Math.min(SILENCE_NANOS, attempts.scope.timeout() / 3) << doublings;
      return Math.min(limit, remainingNanos() + (requested ? silentNanos() : 0));
    }

    private long silentNanos() {
      return System.nanoTime() - requestedNanos;
    }

    void requestResponse() {
      if (requested) {
        return;
      }
      requested = true;
      requestedNanos = System.nanoTime();
      if (timer == null) {
        timer = context.loop.schedule(this::checkSilence, silenceLimit());
      }
      call.request(1);
    }

    private void checkSilence() {
      timer = null;
      if (stream != this || !requested) {
        return;
      }
      var remaining = silenceLimit() - silentNanos();
      if (remaining > 0) {
        timer = context.loop.schedule(this::checkSilence, remaining);
        return;
      }
      timeouts++;
      context.calls.members().suspect(connection.node());
      var millis = TimeUnit.NANOSECONDS.toMillis(silentNanos());
      onStreamFailed(this, "no response for " + millis + " ms", null);
    }

    void cancel() {
      if (timer != null) {
        timer.cancel(false);
      }
      call.cancel("the client has ended this stream", null);
    }

    @Override
    public void onMessage(WatchResponse response) {
      context.loop.run(() -> receive(response));
    }

    private void receive(WatchResponse response) {
      if (stream != this) {
        return;
      }
      if (confirmed) {
        failures = 0;
        timeouts = 0;
      } else if (warned) {
        warned = false;
        log.info("a watch has resumed on {}", connection.node());
      }
      confirmed = true;
      requested = false;
      onResponse(response);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      context.loop.run(() -> {
        if (stream == this) {
          var reason = ErrorMapper.text(connection.node().address(), status, trailers);
          var error = context.channels.security.withHint(StatusDetails.error(trailers));
          onStreamFailed(this, reason, error);
        }
      });
    }
  }
}
