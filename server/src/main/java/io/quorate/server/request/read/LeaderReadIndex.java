package io.quorate.server.request.read;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.ReadIndexReply;
import io.quorate.proto.internal.v1.ReadIndexRequest;
import io.quorate.proto.internal.v1.TermRequest;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.QuorumCalculator;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/*
 * Why a read is linearizable if the leader only asks the voters for their current terms:
 *
 * The leader of term t records its commit index and then queries the voters. Suppose that a
 * majority responds with term t (during a joint consensus, a majority of both configurations). A
 * later leader needs the vote of at least one of those voters, and a voter raises its term before
 * it votes. Any later leader was therefore elected after that response, and hence after the read
 * arrived. So a write that was acknowledged before the read falls into one of two cases. If this
 * leader acknowledged the write, it is at or below the recorded commit index. If an earlier leader
 * did, it precedes the first entry of term t, which this leader applies before it serves reads.
 *
 * A primary without automatic failover is replaced by a promotion, not by an election. Before a new primary is promoted, enough members
 * must promise to follow it and stop responding to the old primary. The primary therefore needs
 * confirmations from so many members that the remaining ones are too few to promote a new primary
 * (see Quorums).
 *
 * The index is recorded before the requests are sent, so it is valid only for reads that arrived
 * earlier. Later reads wait for the next round of requests. If the leader acknowledges puts before
 * they are committed, the read index is raised to the index of the last such put.
 *
 * With three voters, the leader and a follower that asks for a read index are such a majority, so
 * the follower can check its own term instead. See docs/development/design/raft.md#linearizable-reads.
 */

/**
 * Implements the leader's side of the Raft read index protocol, by confirming with a quorum that
 * this node is still the leader. Thread-safe and non-blocking.
 */
public final class LeaderReadIndex implements AutoCloseable {
  /** How long a round waits for the fastest voters before it also asks the others. */
  private static final Duration HEDGE_DELAY = Duration.ofMillis(2);

  /** How often a round asks all voters at once, to learn which of them are the fastest. */
  static final Duration RANKING_INTERVAL = Duration.ofMillis(250);

  /** The quorum that responded first in the last round, and when all voters were last asked. */
  private record Fastest(Set<String> members, long nanos) {}

  private final Consensus consensus;
  private final PeerTransport transport;
  private final LongSupplier nanoTime;
  private final LeaderLease lease;
  private final RequestCoalescer<ConfirmedReadIndex> rounds =
      new RequestCoalescer<>(this::startRound);
  private final LeaderLeaseRenewer renewal;
  private volatile Fastest fastest = new Fastest(Set.of(), 0);

  public LeaderReadIndex(Consensus consensus, PeerTransport transport) {
    this(consensus, transport, System::nanoTime);
  }

  LeaderReadIndex(Consensus consensus, PeerTransport transport, LongSupplier nanoTime) {
    this.consensus = consensus;
    this.transport = transport;
    this.nanoTime = nanoTime;
    this.lease = new LeaderLease(consensus.minElectionTimeout().toNanos(), nanoTime);
    this.renewal =
        new LeaderLeaseRenewer(consensus.minElectionTimeout().dividedBy(3), this::confirm);
  }

  public LeaderLease lease() {
    return lease;
  }

  /**
   * Asks a quorum to confirm that this node is still the leader, and then returns a read index.
   * Only requests that are sent after this call count as confirmation. The future fails with {@code
   * NOT_LEADER} if this node is not the leader. It fails with {@code UNAVAILABLE} if this node was
   * just elected and is not ready to serve, or if no majority responds within an election timeout.
   */
  CompletableFuture<ConfirmedReadIndex> confirm() {
    return rounds.join();
  }

  /**
   * Returns a read index for a lease read. While this node holds the leader lease, the result is
   * its commit index, or the index of the last put acknowledged before its commit if that is
   * higher, and no other node is contacted. Otherwise this node first confirms its leadership with
   * a quorum.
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
        .map(round ->
            CompletableFuture.completedFuture(
                new ConfirmedReadIndex(round.term(), index, round.asOfNanos(), true)))
        .orElseGet(this::confirm);
  }

  /**
   * Returns the last read index that a quorum confirmed in the current Raft term, if that
   * confirmation is more recent than the configured election timeout. Otherwise confirms leadership
   * with a quorum again and returns the new read index.
   */
  CompletableFuture<ConfirmedReadIndex> recent() {
    renewal.markUsed();
    Leadership leadership = consensus.leadership();
    if (!leadership.ready()) {
      return confirm();
    }
    return lease
        .lastConfirmed(leadership.term())
        .filter(round ->
            nanoTime.getAsLong() - round.asOfNanos() < consensus.minElectionTimeout().toNanos())
        .map(CompletableFuture::completedFuture)
        .orElseGet(this::confirm);
  }

  /**
   * Handles a request from a follower or learner for a read index, which is the log index that the
   * requester must apply before it serves a read.
   */
  public CompletableFuture<ReadIndexReply> handle(String peer, ReadIndexRequest request) {
    if (request.getCanConfirm() && request.getConsistency() == Consistency.LINEARIZABLE) {
      Leadership leadership = consensus.leadership();
      long index = consensus.acknowledgedIndex();
      if (leadership.ready() && isMajorityWith(peer) && consensus.leadership().equals(leadership)) {
        return CompletableFuture.completedFuture(
            ReadIndexReply.newBuilder()
                .setTerm(leadership.term())
                .setIndex(index)
                .setMustConfirm(true)
                .build());
      }
    }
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
    return point.thenApply(confirmedPoint ->
        ReadIndexReply.newBuilder()
            .setTerm(confirmedPoint.term())
            .setIndex(confirmedPoint.index())
            .setConfirmedAgeMs(confirmedPoint.ageMs(nanoTime.getAsLong()))
            .build());
  }

  /**
   * Returns whether this node and the peer are two of three voters of a committed configuration.
   */
  private boolean isMajorityWith(String peer) {
    Membership membership = consensus.membership();
    // The index is read second, so it belongs to this configuration or to a later one.
    return membership.isOneOfThreeVoters(peer)
        && membership.isOneOfThreeVoters(consensus.self())
        && !peer.equals(consensus.self())
        && consensus.replicas().isEmpty()
        && consensus.configurationIndex() <= consensus.commitIndex();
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

  /**
   * One round of requests in which the leader asks the other members to confirm its leadership.
   * Collects their responses.
   */
  private final class Round {
    final CompletableFuture<ConfirmedReadIndex> outcome = new CompletableFuture<>();
    private final ConfirmedReadIndex point;
    private final Membership membership;
    private final Optional<ReplicaSet> replicas;
    private final Set<String> confirmed = new HashSet<>(); // guarded by this
    private final Set<String> candidates; // guarded by this
    private final Set<String> asked = new HashSet<>(); // guarded by this
    private volatile boolean ranks;

    Round(ConfirmedReadIndex point, Membership membership, Optional<ReplicaSet> replicas) {
      this.point = point;
      this.membership = membership;
      this.replicas = replicas;
      this.candidates = new HashSet<>(membership.allVoters().toList());
      replicas.map(ReplicaSet::members).ifPresent(candidates::addAll);
    }

    private boolean isQuorum(Set<String> members) {
      return membership.isMajority(members)
          && replicas.filter(set -> !QuorumCalculator.isReadConfirmed(set, members)).isEmpty();
    }

    void start() {
      Fastest known = fastest;
      ranks =
          replicas.isPresent()
              || point.asOfNanos() - known.nanos >= RANKING_INTERVAL.toNanos()
              || !isQuorum(known.members);
      onResponse(consensus.self(), point.term());
      if (ranks) {
        askAll();
      } else {
        ask(known.members::contains);
        NodeThreads.whenDone(AsyncCalls.orTimeout(outcome.copy(), HEDGE_DELAY), (_, _) -> askAll());
      }
    }

    private void askAll() {
      ask(_ -> true);
    }

    /** Asks the selected members, except for those that have been asked or have confirmed. */
    private void ask(Predicate<String> selected) {
      if (outcome.isDone()) {
        return;
      }
      List<String> others;
      synchronized (this) {
        others =
            candidates.stream()
                .filter(it -> selected.test(it) && !confirmed.contains(it) && !asked.contains(it))
                .toList();
        asked.addAll(others);
      }
      Duration timeout = consensus.electionTimeout().min();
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
      boolean hadQuorum = isQuorum(confirmed);
      confirmed.add(voter);
      if (hadQuorum || !isQuorum(confirmed)) {
        return false;
      }
      fastest = new Fastest(Set.copyOf(confirmed), ranks ? point.asOfNanos() : fastest.nanos);
      return true;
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
      } else {
        askAll();
      }
    }
  }
}
