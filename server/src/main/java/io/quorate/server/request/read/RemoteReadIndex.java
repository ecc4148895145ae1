package io.quorate.server.request.read;

import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.ReadIndexRequest;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.PeerConnectionException;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Role;
import io.quorate.server.raft.UnreachablePrimaryAdvice;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Requests a read index from the leader on behalf of a follower or learner. Thread-safe and
 * non-blocking.
 */
final class RemoteReadIndex {
  private record PendingRequest(String leader, CompletableFuture<ConfirmedReadIndex> response) {}

  private final Consensus consensus;
  private final PeerTransport transport;
  private final LongSupplier nanoTime;
  private final Map<Consistency, RequestCoalescer<ConfirmedReadIndex>> rounds;
  private final Set<PendingRequest> inFlight = ConcurrentHashMap.newKeySet();

  RemoteReadIndex(Consensus consensus, PeerTransport transport, LongSupplier nanoTime) {
    this.consensus = consensus;
    this.transport = transport;
    this.nanoTime = nanoTime;
    this.rounds =
        Map.of(
            Consistency.LINEARIZABLE, new RequestCoalescer<>(() -> send(Consistency.LINEARIZABLE)),
            Consistency.LEASE, new RequestCoalescer<>(() -> send(Consistency.LEASE)),
            Consistency.BOUNDED, new RequestCoalescer<>(() -> send(Consistency.BOUNDED)));
    consensus.onLeadershipChange(this::abandonOldLeaders);
  }

  /**
   * Requests a read index from the leader. Concurrent callers may share a request, but only one
   * that is sent after this call. The leader reports how old its index is, and that age is
   * subtracted from the time the request was sent, so that staleness is never underestimated. The
   * future fails with {@code UNAVAILABLE} if no leader is known or the leader does not respond.
   *
   * @param level {@code LINEARIZABLE}, {@code LEASE} or {@code BOUNDED}
   */
  CompletableFuture<ConfirmedReadIndex> get(Consistency level) {
    return Objects.requireNonNull(rounds.get(level), level::name).join();
  }

  private CompletableFuture<ConfirmedReadIndex> send(Consistency level) {
    Leadership leadership = consensus.leadership();
    if (leadership.leader().isEmpty() || leadership.leader().equals(consensus.self())) {
      return CompletableFuture.failedFuture(
          RequestException.unavailable(
              UnreachablePrimaryAdvice.advice(consensus)
                  .orElse("no leader is known to this node")));
    }
    var pending = new PendingRequest(leadership.leader(), new CompletableFuture<>());
    inFlight.add(pending);
    var request =
        ReadIndexRequest.newBuilder()
            .setConsistency(level)
            .setCanConfirm(level == Consistency.LINEARIZABLE && canConfirm(leadership));
    // Allow several election timeouts, because the leader may have to finish one leadership
    // confirmation before it starts another for this request.
    Deadline deadline = Deadline.after(consensus.electionTimeout().min().multipliedBy(3));
    long sent = nanoTime.getAsLong();
    NodeThreads.whenDone(
        transport.request(
            pending.leader, PeerFrame.newBuilder().setReadIndexRequest(request).build(), deadline),
        (frame, failure) -> {
          if (frame == null || !frame.hasReadIndex()) {
            pending.response.completeExceptionally(toRequestException(pending.leader, failure));
          } else if (frame.getReadIndex().getMustConfirm()
              && !confirms(frame.getReadIndex().getTerm())) {
            pending.response.completeExceptionally(
                RequestException.unavailable("this node no longer follows the leader's term"));
          } else {
            var reply = frame.getReadIndex();
            long age = reply.getConfirmedAgeMs() * 1_000_000;
            pending.response.complete(
                new ConfirmedReadIndex(reply.getTerm(), reply.getIndex(), sent - age, false));
          }
        });
    return pending.response.whenComplete((_, _) -> inFlight.remove(pending));
  }

  private boolean canConfirm(Leadership leadership) {
    return leadership.role() == Role.FOLLOWER
        && consensus.membership().isOneOfThreeVoters(consensus.self());
  }

  /** Returns whether this node completes the leader's majority, by still being in its term. */
  private boolean confirms(long term) {
    Leadership now = consensus.leadership();
    return now.term() == term && canConfirm(now);
  }

  /**
   * Fails the read index requests that are still waiting for a former leader, so that their callers
   * retry with the new leader. The former leader may never respond.
   */
  private void abandonOldLeaders() {
    String leader = consensus.leadership().leader();
    for (PendingRequest pending : inFlight) {
      if (!pending.leader.equals(leader)) {
        // Fail the future on another thread, because its callbacks could otherwise block this one.
        var _ =
            pending.response.completeAsync(() -> {
              throw RequestException.unavailable("the leader changed");
            });
      }
    }
  }

  private RequestException toRequestException(String leader, @Nullable Throwable failure) {
    Throwable cause = failure == null ? null : ExceptionCauses.of(failure);
    return switch (cause) {
      case RequestException request -> request;
      case PeerConnectionException e ->
          RequestException.unavailable(
              "the leader "
                  + consensus.membership().nameOf(leader)
                  + " did not return a read index: "
                  + e.getMessage()
                  + UnreachablePrimaryAdvice.advice(consensus)
                      .map(advice -> "; " + advice)
                      .orElse(""));
      case null, default ->
          RequestException.unavailable("unexpected response to a read index request: " + cause);
    };
  }
}
