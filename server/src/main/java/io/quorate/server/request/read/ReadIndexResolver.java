package io.quorate.server.request.read;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Obtains a read index from the current leader, whether local or remote, and retries across leader
 * changes until the deadline.
 */
public final class ReadIndexResolver {
  /** The start of the error message if no leader provides a read index. */
  public static final String NO_LEADER = "no leader confirmed its leadership within the deadline";

  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  private final Function<Consistency, CompletableFuture<ConfirmedReadIndex>> attempt;
  private final Function<Duration, CompletableFuture<?>> pause;
  private final Supplier<String> leaderAddress;

  /**
   * Creates a resolver.
   *
   * @param attempt makes one attempt to obtain a read index
   * @param pause returns a future that completes after the given delay, or earlier if a retry may
   *     succeed
   * @param leaderAddress supplies the leader's address for errors, or an empty string
   */
  public ReadIndexResolver(
      Function<Consistency, CompletableFuture<ConfirmedReadIndex>> attempt,
      Function<Duration, CompletableFuture<?>> pause,
      Supplier<String> leaderAddress) {
    this.attempt = attempt;
    this.pause = pause;
    this.leaderAddress = leaderAddress;
  }

  /**
   * Obtains a read index, retrying while no leader is available. The future fails with {@code
   * UNAVAILABLE} if there is still no leader shortly before the deadline, and with {@code TIMEOUT}
   * if a request is still in flight at the deadline.
   *
   * @param level {@code LINEARIZABLE}, {@code LEASE} or {@code BOUNDED}
   */
  public CompletableFuture<ConfirmedReadIndex> get(Consistency level, Deadline deadline) {
    CompletableFuture<ConfirmedReadIndex> first = attempt.apply(level);
    if (first.isDone() && !first.isCompletedExceptionally()) {
      return first;
    }
    CompletableFuture<ConfirmedReadIndex> result = new CompletableFuture<>();
    completeOrRetry(first, level, deadline, result);
    return AsyncCalls.orTimeout(result, deadline.remaining());
  }

  private void completeOrRetry(
      CompletableFuture<ConfirmedReadIndex> response,
      Consistency level,
      Deadline deadline,
      CompletableFuture<ConfirmedReadIndex> result) {
    NodeThreads.whenDone(
        response,
        (point, failure) -> {
          if (failure == null) {
            result.complete(point);
            return;
          }
          Throwable cause = ExceptionCauses.of(failure);
          if (!isRetryable(cause)) {
            result.completeExceptionally(cause);
          } else if (deadline.remaining().compareTo(RETRY_DELAY.multipliedBy(2)) <= 0) {
            // The deadline is near, so report the last error now. Another attempt would probably
            // end in a timeout that hides the cause.
            result.completeExceptionally(noLeader(cause.getMessage()));
          } else if (!result.isDone()) {
            NodeThreads.watch(
                pause
                    .apply(RETRY_DELAY)
                    .thenRun(() -> completeOrRetry(attempt.apply(level), level, deadline, result)));
          }
        });
  }

  private static boolean isRetryable(Throwable cause) {
    return cause instanceof RequestException request
        && (request.error().getCode() == ErrorCode.NOT_LEADER
            || request.error().getCode() == ErrorCode.UNAVAILABLE);
  }

  private RequestException noLeader(@Nullable String cause) {
    RequestException unavailable =
        RequestException.unavailable(NO_LEADER + "; last error: " + cause);
    return new RequestException(
        unavailable.error().toBuilder().setLeader(leaderAddress.get()).build());
  }
}
