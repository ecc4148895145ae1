package io.quorate.server.request.read;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.ReadIndexReply;
import io.quorate.proto.internal.v1.ReadIndexRequest;
import io.quorate.proto.internal.v1.TermRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Quorums;
import io.quorate.server.transport.peer.PeerTransport;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/*
 * Why it is sufficient to query the voters' terms. Suppose that the leader of term t records its
 * commit index, then queries the voters, and a majority (of both configurations during a joint
 * consensus) responds with term t. A later leader needs votes from a majority, which includes at
 * least one of those voters, and a voter raises its term before granting a vote. Any later leader
 * was therefore elected after that response, and hence after the read arrived. So every write
 * acknowledged before the read was acknowledged either by this leader, and is at or below the
 * recorded commit index, or by an earlier leader, and precedes the first entry of term t, which a
 * ready leader has applied.
 *
 * A primary is replaced differently: enough members first promise to a later epoch and stop
 * responding to the old primary. The primary therefore needs confirmations from so many members
 * that the remaining ones cannot promote a new primary (see Quorums).
 *
 * The index is recorded before the requests are sent. It covers reads that arrived earlier; later
 * reads wait for the next round. If puts are acknowledged before they are committed, the index of
 * the last such put is used when it is higher than the commit index.
 */

/**
 * Implements the leader's side of the Raft read index protocol, by confirming with a quorum that
 * this node is still the leader. Thread-safe and non-blocking.
 */
public final class ReadIndex implements AutoCloseable {
  private final Consensus consensus;
  private final PeerTransport transport;
  private final LongSupplier nanoTime;
  private final LeaderLease lease;
  private final RoundCoalescer<ConfirmedReadIndex> rounds = new RoundCoalescer<>(this::startRound);
  private final LeaseRenewal renewal;

  public ReadIndex(Consensus consensus, PeerTransport transport) {
    this(consensus, transport, System::nanoTime);
  }

  ReadIndex(Consensus consensus, PeerTransport transport, LongSupplier nanoTime) {
    this.consensus = consensus;
    this.transport = transport;
    this.nanoTime = nanoTime;
    this.lease = new LeaderLease(consensus.minElectionTimeout().toNanos(), nanoTime);
    this.renewal = new LeaseRenewal(consensus.minElectionTimeout().dividedBy(3), this::confirm);
  }

  public LeaderLease lease() {
    return lease;
  }

  /**
   * Returns a read index after a quorum has confirmed leadership in a round of requests that starts
   * after this call. The future fails with {@code NOT_LEADER} if this node is not the leader, and
   * with {@code UNAVAILABLE} if the leader is not ready or no majority responds within an election
   * timeout.
   */
  CompletableFuture<ConfirmedReadIndex> confirm() {
    return rounds.join();
  }

  /**
   * Returns the commit index as a read index without contacting other nodes, provided that the
   * leader lease is still held after the index has been read. Otherwise confirms leadership with a
   * quorum first.
   */
  CompletableFuture<ConfirmedReadIndex> leased() {
    renewal.markUsed();
    Leadership leadership = consensus.leadership();
    long index = consensus.acknowledgedIndex();
    if (!leadership.ready()) {
      return confirm();
    }
    return lease
        .held(leadership.term())
        .map(
            round ->
                CompletableFuture.completedFuture(
                    new ConfirmedReadIndex(round.term(), index, round.asOfNanos(), true)))
        .orElseGet(this::confirm);
  }

  /**
   * Returns the most recently confirmed read index of this term if it is less than an election
   * timeout old. Otherwise confirms leadership with a quorum to obtain a new one.
   */
  CompletableFuture<ConfirmedReadIndex> recent() {
    renewal.markUsed();
    Leadership leadership = consensus.leadership();
    if (!leadership.ready()) {
      return confirm();
    }
    return lease
        .lastConfirmed(leadership.term())
        .filter(
            round ->
                nanoTime.getAsLong() - round.asOfNanos() < consensus.minElectionTimeout().toNanos())
        .map(CompletableFuture::completedFuture)
        .orElseGet(this::confirm);
  }

  /** Handles a read index request from a follower or learner. */
  public CompletableFuture<ReadIndexReply> handle(ReadIndexRequest request) {
    CompletableFuture<ConfirmedReadIndex> point =
        switch (request.getConsistency()) {
          case LINEARIZABLE -> confirm();
          case LEASE -> leased();
          case BOUNDED -> recent();
          case SESSION, AT_LEAST, EVENTUAL, UNRECOGNIZED ->
              CompletableFuture.failedFuture(
                  RequestException.invalid(
                      "no read index is needed for " + request.getConsistency()));
        };
    return point.thenApply(
        confirmedPoint ->
            ReadIndexReply.newBuilder()
                .setTerm(confirmedPoint.term())
                .setIndex(confirmedPoint.index())
                .setConfirmedAgeMs(confirmedPoint.ageMs(nanoTime.getAsLong()))
                .build());
  }

  @Override
  public void close() {
    renewal.close();
  }

  private CompletableFuture<ConfirmedReadIndex> startRound() {
    Leadership leadership = consensus.leadership();
    if (!leadership.ready()) {
      return CompletableFuture.failedFuture(notReady(leadership));
    }
    long sent = nanoTime.getAsLong();
    var point =
        new ConfirmedReadIndex(leadership.term(), consensus.acknowledgedIndex(), sent, true);
    Round round = new Round(point, consensus.membership(), consensus.replicas());
    round.start();
    return round.outcome;
  }

  private RequestException notReady(Leadership leadership) {
    return leadership.isLeader()
        ? RequestException.unavailable(
            consensus
                .unconfirmedReason()
                .orElse(
                    "this node was elected in "
                        + TermFormat.format(leadership.term())
                        + " and is not ready yet"))
        : notLeader("this node is not the leader");
  }

  private RequestException notLeader(String message) {
    return RequestException.notLeader(consensus.leaderAddress(), message);
  }

  /** Collects the responses of one leadership confirmation round. */
  private final class Round {
    final CompletableFuture<ConfirmedReadIndex> outcome = new CompletableFuture<>();
    private final ConfirmedReadIndex point;
    private final Membership membership; // as of the start of this round
    private final Optional<ReplicaSet> replicas; // as of the start of this round
    private final Set<String> confirmed = new HashSet<>(); // guarded by this
    private final Set<String> candidates; // guarded by this

    Round(ConfirmedReadIndex point, Membership membership, Optional<ReplicaSet> replicas) {
      this.point = point;
      this.membership = membership;
      this.replicas = replicas;
      this.candidates = new HashSet<>(membership.allVoters().toList());
      replicas.map(ReplicaSet::members).ifPresent(candidates::addAll);
    }

    private boolean isQuorum(Set<String> members) {
      return membership.isMajority(members)
          && replicas.filter(set -> !Quorums.isReadConfirmed(set, members)).isEmpty();
    }

    void start() {
      String self = consensus.self();
      List<String> others = candidates.stream().filter(member -> !member.equals(self)).toList();
      onResponse(self, point.term());
      Duration timeout = consensus.minElectionTimeout();
      PeerFrame termRequest =
          PeerFrame.newBuilder()
              .setTermRequest(TermRequest.newBuilder().setTerm(point.term()))
              .build();
      for (String voter : others) {
        if (outcome.isDone()) {
          return;
        }
        NodeThreads.whenDone(
            transport.request(voter, termRequest, Deadline.after(timeout)),
            (response, failure) -> {
              if (response != null && response.hasTerm()) {
                onResponse(voter, response.getTerm().getTerm());
              } else {
                onFailure(voter, failure);
              }
            });
      }
    }

    private void onResponse(String voter, long term) {
      if (term > point.term()) {
        outcome.completeExceptionally(
            notLeader(
                "node "
                    + membership.nameOf(voter)
                    + " is at "
                    + TermFormat.format(term)
                    + ", but this node was the leader in "
                    + TermFormat.format(point.term())));
      } else if (term < point.term()) {
        onFailure(voter, null);
      } else if (addConfirmation(voter)) {
        conclude();
      }
    }

    private synchronized boolean addConfirmation(String voter) {
      return confirmed.add(voter) && isQuorum(confirmed);
    }

    private void conclude() {
      Leadership now = consensus.leadership();
      if (now.ready() && now.term() == point.term()) {
        lease.onConfirmed(point);
        outcome.complete(point);
      } else {
        outcome.completeExceptionally(
            notLeader("this node is no longer the leader of " + TermFormat.format(point.term())));
      }
    }

    private void onFailure(String voter, @Nullable Throwable failure) {
      boolean quorumUnreachable;
      synchronized (this) {
        candidates.remove(voter);
        quorumUnreachable = !isQuorum(candidates);
      }
      if (quorumUnreachable) {
        String detail =
            failure == null
                ? ""
                : "; node " + membership.nameOf(voter) + ": " + failure.getMessage();
        outcome.completeExceptionally(
            RequestException.unavailable(
                "cannot confirm leadership with a majority of the voters" + detail));
      }
    }
  }
}
