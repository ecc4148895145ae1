package io.quorate.server.request.write;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.SyncQuorum;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a committed write is held by as many members as its concern asks. Only ever after the
 * commit: when the time is up the write stays, and the answer says who has it. In a group with one
 * primary nothing is applied before its rule is met, so no concern asks for less.
 */
public final class WriteConcerns {
  static final Concern LOCAL = Concern.newBuilder().setKind(Concern.Kind.LOCAL).build();

  private final Consensus replicator;
  private final ReplicationTracker tracker;
  private final Predicate<String> toVote;
  private final Predicate<String> witness;
  private final SyncQuorum syncQuorum;

  private volatile @Nullable Held lastHeld;

  /**
   * Who held an entry, by name: the same for all writes of an entry, which are answered together.
   */
  private record Held(Membership membership, long index, List<String> names) {}

  /** Where a write that says nothing waits for the majority, if the leader is elected. */
  public WriteConcerns(Consensus replicator, ReplicationTracker tracker, Predicate<String> toVote) {
    this(replicator, tracker, toVote, _ -> false, SyncQuorum.NONE);
  }

  /**
   * @param toVote id of a learner → whether it is to have a vote: it is joining, and no write waits
   *     for it
   * @param witness whether a member has no data: it counts for the commit alone
   * @param syncQuorum the minimum for every write while the members elect their leader
   */
  public WriteConcerns(
      Consensus replicator,
      ReplicationTracker tracker,
      Predicate<String> toVote,
      Predicate<String> witness,
      SyncQuorum syncQuorum) {
    this.witness = witness;
    this.syncQuorum = syncQuorum;
    this.replicator = replicator;
    this.tracker = tracker;
    this.toVote = toVote;
  }

  /** What the write waits for. */
  Concern of(WriteRequest write) {
    Concern own = write.getConcern();
    return !write.hasConcern()
        ? ofMode()
        : own.getKind() == Concern.Kind.DEFAULT
            ? ofMode().toBuilder().setApplied(own.getApplied()).build()
            : own;
  }

  /** What a write waits for that has no concern of its own. */
  Concern ofMode() {
    return replicator
        .replicas()
        .map(ReplicaSet::rule)
        .map(
            rule ->
                rule == 1
                    ? Concern.newBuilder().setKind(Concern.Kind.LOCAL).build()
                    : Concern.newBuilder().setKind(Concern.Kind.MEMBERS).setMembers(rule).build())
        .orElseGet(this::elected);
  }

  private Concern elected() {
    int members = syncQuorum.members();
    return members == 0
        ? Concern.getDefaultInstance()
        : Concern.newBuilder().setKind(Concern.Kind.MEMBERS).setMembers(members).build();
  }

  /** Whether the write itself asks for no more than the leader's disk. */
  static boolean leavesItToTheLeader(WriteRequest write) {
    Concern own = write.getConcern();
    return !write.hasConcern()
        || (!own.getApplied()
            && (own.getKind() == Concern.Kind.DEFAULT || own.getKind() == Concern.Kind.LOCAL));
  }

  /** The name of this node. */
  List<String> leaderAlone() {
    return List.of(replicator.membership().nameOf(replicator.self()));
  }

  /** Refuses a concern that can never be met by this cluster. */
  public void check(Concern concern) {
    if (concern.getKind() == Concern.Kind.MEMBERS) {
      int members = Math.max(syncQuorum.members(), memberIds(replicator.membership()).size());
      if (concern.getMembers() < 1 || concern.getMembers() > members) {
        throw RequestException.invalid(
            "concern of %d members: the cluster has %d with data"
                .formatted(concern.getMembers(), members));
      }
    }
    if (concern.getKind() == Concern.Kind.UNRECOGNIZED) {
      throw RequestException.invalid("unknown write concern");
    }
  }

  /** Names of the members that hold the entry, once they are enough. */
  public CompletableFuture<List<String>> await(Concern concern, long index, Deadline deadline) {
    // A leader change can apply a write that lacks the sync quorum. It must not be acknowledged.
    return syncQuorum.members() == 0
        ? awaitConcern(concern, index, deadline)
        : awaitConcern(elected(), index, deadline)
            .thenCompose(_ -> awaitConcern(concern, index, deadline));
  }

  private CompletableFuture<List<String>> awaitConcern(
      Concern concern, long index, Deadline deadline) {
    Membership membership = replicator.membership();
    if (isMetByTheCommit(concern)) {
      return CompletableFuture.completedFuture(held(membership, index));
    }
    Set<String> others = memberIds(membership);
    others.remove(replicator.self());
    Predicate<Set<String>> enough =
        switch (concern.getKind()) {
          case ALL -> holders -> holders.containsAll(others);
          case MEMBERS -> holders -> holders.size() + 1 >= concern.getMembers();
          case MAJORITY ->
              replicator.replicas().isPresent()
                  ? holders -> 2 * (holders.size() + 1) > others.size() + 1
                  : this::isMajority;
          case LOCAL, DEFAULT, UNRECOGNIZED -> holders -> true;
        };
    CompletableFuture<Set<String>> held =
        tracker.await(index, concern.getApplied(), holders -> enough.test(withData(holders)));
    if (!held.isDone()) {
      held = held.orTimeout(Math.max(1, deadline.remaining().toMillis()), TimeUnit.MILLISECONDS);
    }
    return held.handle(
        (holders, failure) -> {
          if (failure != null) {
            throw notMet(concern, index, others.size() + 1);
          }
          return names(membership, holders);
        });
  }

  private boolean isMetByTheCommit(Concern concern) {
    Optional<ReplicaSet> replicas = replicator.replicas();
    return switch (concern.getKind()) {
      case MAJORITY -> !concern.getApplied() && replicas.isEmpty();
      case LOCAL -> true;
      case MEMBERS ->
          !concern.getApplied()
              && replicas.filter(now -> concern.getMembers() <= now.rule()).isPresent();
      case ALL, DEFAULT, UNRECOGNIZED -> false;
    };
  }

  private List<String> held(Membership membership, long index) {
    Held last = lastHeld;
    if (last == null || last.index != index || !last.membership.equals(membership)) {
      last = new Held(membership, index, names(membership, tracker.holders(index, false)));
      lastHeld = last;
    }
    return last.names;
  }

  private boolean isMajority(Set<String> holders) {
    Set<String> all = new HashSet<>(holders);
    all.add(replicator.self());
    Membership now = replicator.membership();
    return new Membership(
            withData(now.voters()), withData(now.previousVoters()), now.learners(), now.peers())
        .isMajority(all);
  }

  private Set<String> withData(Set<String> members) {
    return members.stream().filter(witness.negate()).collect(Collectors.toSet());
  }

  private Set<String> memberIds(Membership membership) {
    Set<String> ids = new HashSet<>();
    Stream.concat(membership.allVoters(), membership.learners().stream().filter(toVote.negate()))
        .filter(witness.negate())
        .forEach(ids::add);
    return ids;
  }

  private List<String> names(Membership membership, Set<String> holders) {
    return Stream.concat(Stream.of(replicator.self()), holders.stream())
        .map(membership::nameOf)
        .sorted()
        .toList();
  }

  private RequestException notMet(Concern concern, long index, int members) {
    List<String> have =
        names(replicator.membership(), withData(tracker.holders(index, concern.getApplied())));
    int wanted = concern.getKind() == Concern.Kind.MEMBERS ? concern.getMembers() : members;
    return new RequestException(
        Error.newBuilder()
            .setCode(ErrorCode.CONCERN_NOT_MET)
            .setOutcome(Outcome.APPLIED)
            .setIndex(index)
            .addAllAcknowledgedBy(have)
            .setWanted(wanted)
            .setMessage(
                "committed at index "
                    + index
                    + " and "
                    + (concern.getApplied() ? "applied" : "held")
                    + " by "
                    + have
                    + "; wanted "
                    + wanted
                    + " members within the deadline. The write stays")
            .build());
  }
}
