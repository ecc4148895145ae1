package io.quorate.server.etcd;

import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WriteApi;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a write that certainly had no effect, until there is a leader or the deadline is near.
 * Native clients do this themselves, but etcd's cannot tell such a failure from an unknown outcome.
 */
final class RetriedWrite {
  private static final Duration PAUSE = Duration.ofMillis(20);
  static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(
          PAUSE.toMillis(), TimeUnit.MILLISECONDS, AsyncCalls.REPLIES);

  private final WriteApi api;
  private final List<WriteRequest> request;

  /** Runs before an unknown outcome is retried. Null if the write must apply at most once. */
  private final @Nullable Runnable onRepeat;

  private final RequestContext context;
  private final Executor executor;
  private final CompletableFuture<WriteReply> reply = new CompletableFuture<>();

  /** The failure of an attempt that may have been applied, which later failures must not hide. */
  private volatile @Nullable RequestException unknown;

  RetriedWrite(
      WriteApi api,
      Operation operation,
      @Nullable Runnable onRepeat,
      RequestContext context,
      Executor executor) {
    this.api = api;
    this.request = List.of(WriteRequest.newBuilder().setOperation(operation).build());
    this.onRepeat = onRepeat;
    this.context = context;
    this.executor = executor;
  }

  CompletableFuture<WriteReply> start() {
    attempt();
    return reply.thenApply(WriteApi::requireAccepted);
  }

  private void attempt() {
    NodeThreads.whenDone(
        AsyncCalls.call(() -> api.writeAll(request, context, executor).getFirst()),
        (done, failure) -> {
          if (failure == null) {
            reply.complete(done);
          } else {
            retryOrFail(ExceptionCauses.of(failure));
          }
        });
  }

  private void retryOrFail(Throwable failure) {
    if (failure instanceof RequestException e
        && isRetryable(e)
        && !context.canceled().getAsBoolean()
        && context.deadline().remaining().compareTo(PAUSE.multipliedBy(2)) > 0) {
      if (e.error().getOutcome() != Outcome.NOT_APPLIED) {
        unknown = e;
        Objects.requireNonNull(onRepeat).run();
      }
      AFTER_PAUSE.execute(this::attempt);
    } else {
      reply.completeExceptionally(Objects.requireNonNullElse(unknown, failure));
    }
  }

  private boolean isRetryable(RequestException failure) {
    return switch (failure.error().getCode()) {
      case NOT_LEADER, UNAVAILABLE, LEADERSHIP_LOST ->
          onRepeat != null || failure.error().getOutcome() == Outcome.NOT_APPLIED;
      default -> false;
    };
  }
}
