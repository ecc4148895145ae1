package io.quorate.server.request.read;

import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.LeaderChangeNotifier;
import io.quorate.server.raft.PeerAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Obtains a read index from the current leader, whether local or remote, and retries across leader
 * changes until the deadline.
 */
final class ReadIndexResolver {
  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  private final Consensus consensus;
  private final LeaderReadIndex local;
  private final RemoteReadIndex remote;
  private final LeaderChangeNotifier leaderChanges;

  ReadIndexResolver(
      Consensus consensus,
      LeaderReadIndex local,
      RemoteReadIndex remote,
      LeaderChangeNotifier leaderChanges) {
    this.consensus = consensus;
    this.local = local;
    this.remote = remote;
    this.leaderChanges = leaderChanges;
  }

  /**
   * Obtains a read index, retrying while no leader is available. The future fails with {@code
   * UNAVAILABLE} if there is still no leader shortly before the deadline, and with {@code TIMEOUT}
   * if a request is still in flight at the deadline.
   *
   * @param level {@code LINEARIZABLE}, {@code LEASE} or {@code BOUNDED}
   */
  CompletableFuture<ConfirmedReadIndex> get(Consistency level, Deadline deadline) {
    CompletableFuture<ConfirmedReadIndex> first = attempt(level);
    if (first.isDone() && !first.isCompletedExceptionally()) {
      return first;
    }
    CompletableFuture<ConfirmedReadIndex> result = new CompletableFuture<>();
    completeOrRetry(first, level, deadline, result);
    return result.orTimeout(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
  }

  private CompletableFuture<ConfirmedReadIndex> attempt(Consistency level) {
    if (!consensus.leadership().isLeader()) {
      return remote.get(level);
    }
    return switch (level) {
      case LEASE -> local.leased();
      case BOUNDED -> local.recent();
      default -> local.confirm();
    };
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
                leaderChanges
                    .next(RETRY_DELAY)
                    .thenRun(() -> completeOrRetry(attempt(level), level, deadline, result)));
          }
        });
  }

  private static boolean isRetryable(Throwable cause) {
    return cause instanceof RequestException request
        && (request.error().getCode() == ErrorCode.NOT_LEADER
            || request.error().getCode() == ErrorCode.UNAVAILABLE);
  }

  private RequestException noLeader(@Nullable String cause) {
    String leader =
        consensus
            .membership()
            .peer(consensus.leadership().leader())
            .map(PeerAddress::grpc)
            .orElse("");
    RequestException unavailable =
        RequestException.unavailable(
            "no leader confirmed its leadership within the deadline; last error: " + cause);
    return new RequestException(unavailable.error().toBuilder().setLeader(leader).build());
  }
}
