package io.quorate.server.cluster.election;

import com.google.common.collect.Comparators;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PrepareTransferReply;
import io.quorate.proto.internal.v1.PrepareTransferRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.Replicator;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.storage.state.StateAccess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Lets the target of a leadership transfer finish its warm-up, apply its log and connect to the
 * other members while the leader still accepts writes. The target catches up in rounds until one is
 * short, like a new member in section 4.2.1 of the Raft dissertation. Thread-safe.
 *
 * @param connect starts to open this node's Raft connections to a peer, and tests whether they are
 *     open
 */
public record TransferPreparation(
    Replicator replicator,
    StateAccess state,
    PeerTransport transport,
    Predicate<String> connect,
    BooleanSupplier isWarmingUp) {
  private static final Duration MAX_TIME = Duration.ofSeconds(10);
  private static final Duration SHORT_ROUND = Duration.ofMillis(50);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(500);
  private static final int MAX_ROUNDS = 5;

  /**
   * Blocks until the target is prepared, this node stops being a ready leader, or half of the time
   * until the deadline has passed.
   *
   * @param others further voters to prepare until a majority is prepared; their failures are
   *     ignored
   * @throws RequestException {@code REFUSED} if the target does not respond
   */
  public void prepare(PeerAddress target, List<PeerAddress> others, Deadline transferDeadline) {
    Deadline deadline =
        Deadline.after(Comparators.min(MAX_TIME, transferDeadline.remaining().dividedBy(2)));
    if (!others.isEmpty()) {
      // The target takes part, because a slow voter may leave no time for its own rounds.
      prepareMajority(Stream.concat(others.stream(), Stream.of(target)).toList(), deadline);
    }
    for (int round = 0; round < MAX_ROUNDS && replicator.leadership().ready(); round++) {
      Deadline shortRound = Deadline.after(SHORT_ROUND);
      Deadline replyBy = transferDeadline.atMost(deadline.remaining().plus(RESPONSE_TIMEOUT));
      try {
        request(target, deadline, replyBy).join();
      } catch (CompletionException e) {
        throw RequestException.refused(
            target.name()
                + " did not prepare to become the leader: "
                + ExceptionMessages.of(ExceptionCauses.of(e)));
      }
      if (!shortRound.isPast() || deadline.isPast()) {
        return;
      }
    }
  }

  private void prepareMajority(List<PeerAddress> voters, Deadline deadline) {
    Membership membership = replicator.membership();
    Set<String> prepared = ConcurrentHashMap.newKeySet();
    var majority = new CompletableFuture<Boolean>();
    List<CompletableFuture<?>> replies = new ArrayList<>();
    for (PeerAddress voter : voters) {
      replies.add(
          request(voter, deadline, deadline)
              .thenRun(() -> {
                prepared.add(voter.id());
                if (membership.isMajority(prepared)) {
                  majority.complete(true);
                }
              }));
    }
    var all = CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new));
    CompletableFuture.anyOf(majority, all.exceptionally(_ -> null)).join();
  }

  private CompletableFuture<?> request(PeerAddress voter, Deadline prepareBy, Deadline replyBy) {
    var request =
        PrepareTransferRequest.newBuilder()
            .setIndex(replicator.commitIndex())
            .setTimeoutMs((int) prepareBy.remaining().toMillis());
    return transport.request(
        voter.id(), PeerFrame.newBuilder().setPrepareTransfer(request).build(), replyBy);
  }

  /** Performs one round on the target. Never blocks. */
  public CompletableFuture<PrepareTransferReply> handle(PrepareTransferRequest request) {
    Deadline deadline = Deadline.after(Duration.ofMillis(request.getTimeoutMs()));
    return CompletableFuture.supplyAsync(
        () -> {
          BlockingWaits.until(this::isConnectedToAll, deadline.atMost(CONNECT_TIMEOUT));
          BlockingWaits.until(() -> !isWarmingUp.getAsBoolean(), deadline);
          state
              .awaitApplied(request.getIndex())
              .orTimeout(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)
              // A slow target is still better than none.
              .exceptionallyCompose(failure ->
                  failure instanceof TimeoutException
                      ? CompletableFuture.completedFuture(null)
                      : CompletableFuture.failedFuture(failure))
              .join();
          return PrepareTransferReply.getDefaultInstance();
        },
        AsyncCalls.VIRTUAL_THREADS);
  }

  private boolean isConnectedToAll() {
    return replicator.otherMemberIds().stream().filter(transport::isUp).allMatch(connect);
  }
}
