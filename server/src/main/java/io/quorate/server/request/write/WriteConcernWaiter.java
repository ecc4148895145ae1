package io.quorate.server.request.write;

import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.CommitPolicy;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.ReplicationTracker;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a committed write has been replicated to as many members as its write concern
 * requires.
 *
 * <p>The wait begins after the commit, so a timeout does not undo the write. The timeout error
 * lists the members that have stored the write. In primary-replica mode, a log entry is applied
 * only after the configured write quorum has stored it, so a write concern can only add to that
 * guarantee.
 */
public final class WriteConcernWaiter {
  static final Concern LOCAL = Concern.newBuilder().setKind(Concern.Kind.LOCAL).build();

  private final Consensus consensus;
  private final ReplicationTracker tracker;
  private final Predicate<String> joining;
  private final Predicate<String> witness;

  private volatile @Nullable Holders cachedHolders;

  /**
   * The names of the members that have stored the log entry at {@code index}. The list is cached
   * because the replies to all writes in that entry contain it.
   */
  private record Holders(Membership membership, long index, List<String> names) {}

  /** Creates an instance for a cluster without witnesses (members that vote but store no data). */
  public WriteConcernWaiter(
      Consensus consensus, ReplicationTracker tracker, Predicate<String> joining) {
    this(consensus, tracker, joining, _ -> false);
  }

  /**
   * Creates an object that makes writes wait until enough members have stored them to satisfy their
   * write concern.
   *
   * @param joining tests whether the learner with a given ID is joining as a future voter; writes
   *     do not wait for such learners
   * @param witness tests whether a member is a witness (a voter that stores no data), which counts
   *     toward the commit but not toward write concerns
   */
  public WriteConcernWaiter(
      Consensus consensus,
      ReplicationTracker tracker,
      Predicate<String> joining,
      Predicate<String> witness) {
    this.witness = witness;
    this.consensus = consensus;
    this.tracker = tracker;
    this.joining = joining;
  }

  /**
   * Returns the write concern of a request, or the cluster's default write concern if the request
   * does not specify one.
   */
  Concern of(WriteRequest write) {
    Concern requested = write.getConcern();
    return !write.hasConcern()
        ? defaultConcern()
        : requested.getKind() == Concern.Kind.DEFAULT
            ? defaultConcern().toBuilder().setApplied(requested.getApplied()).build()
            : requested;
  }

  /**
   * Returns the write concern for requests that do not specify one. It depends on the cluster's
   * replication mode.
   */
  Concern defaultConcern() {
    return consensus.commitPolicy().defaultConcern();
  }

  /** Returns the write concern if it covers a majority, and the concern MAJORITY otherwise. */
  Concern atLeastMajority(Concern concern) {
    boolean covers =
        switch (concern.getKind()) {
          case MAJORITY, ALL -> true;
          case MEMBERS ->
              consensus.commitPolicy().commitsByMajority()
                  || 2 * concern.getMembers() > memberIds(consensus.membership()).size();
          case LOCAL, DEFAULT, UNRECOGNIZED -> false;
        };
    return covers
        ? concern
        : concern.toBuilder().setKind(Concern.Kind.MAJORITY).clearMembers().build();
  }

  /**
   * Returns whether the write concern specified in the request is satisfied once the leader alone
   * has persisted the write.
   */
  static boolean requiresOnlyLeader(WriteRequest write) {
    Concern requested = write.getConcern();
    return !write.hasConcern()
        || (!requested.getApplied()
            && (requested.getKind() == Concern.Kind.DEFAULT
                || requested.getKind() == Concern.Kind.LOCAL));
  }

  /**
   * Returns the list of acknowledging members for a write that only the leader has stored. The list
   * contains just this node's name.
   */
  List<String> leaderOnly() {
    return List.of(consensus.membership().nameOf(consensus.self()));
  }

  /** Throws {@code INVALID_ARGUMENT} if this cluster can never satisfy the write concern. */
  public void check(Concern concern) {
    if (concern.getKind() == Concern.Kind.MEMBERS) {
      int syncQuorum = consensus.commitPolicy().syncQuorum().members();
      int members = Math.max(syncQuorum, memberIds(consensus.membership()).size());
      if (concern.getMembers() < 1 || concern.getMembers() > members) {
        throw RequestException.invalid(
            "write concern of %d members cannot be satisfied: the cluster has %d members that store data"
                .formatted(concern.getMembers(), members));
      }
    }
    if (concern.getKind() == Concern.Kind.UNRECOGNIZED) {
      throw RequestException.invalid("unknown write concern");
    }
  }

  /**
   * Returns a future that completes once enough members have stored the log entry at {@code index}
   * to satisfy the write concern. The result is the names of those members.
   */
  public CompletableFuture<List<String>> await(Concern concern, long index, Deadline deadline) {
    // In synchronous replication mode, a new leader can apply a write before the required number
    // of replicas have stored it. The reply to the client must still wait for those replicas.
    CommitPolicy policy = consensus.commitPolicy();
    return policy.syncQuorum().members() == 0
        ? awaitConcern(concern, index, deadline)
        : awaitConcern(policy.defaultConcern(), index, deadline)
            .thenCompose(_ -> awaitConcern(concern, index, deadline));
  }

  private CompletableFuture<List<String>> awaitConcern(
      Concern concern, long index, Deadline deadline) {
    Membership membership = consensus.membership();
    if (isSatisfiedByCommit(concern)) {
      return CompletableFuture.completedFuture(holderNames(membership, index));
    }
    Set<String> others = memberIds(membership);
    others.remove(consensus.self());
    Predicate<Set<String>> satisfied =
        switch (concern.getKind()) {
          case ALL -> holders -> holders.containsAll(others);
          case MEMBERS -> holders -> holders.size() + 1 >= concern.getMembers();
          case MAJORITY ->
              consensus.commitPolicy().commitsByMajority()
                  ? this::isMajority
                  : holders -> 2 * (holders.size() + 1) > others.size() + 1;
          case LOCAL, DEFAULT, UNRECOGNIZED -> holders -> true;
        };
    CompletableFuture<Set<String>> replicated =
        tracker.await(index, concern.getApplied(), holders -> satisfied.test(withData(holders)));
    if (!replicated.isDone()) {
      replicated =
          replicated.orTimeout(Math.max(1, deadline.remaining().toMillis()), TimeUnit.MILLISECONDS);
    }
    return replicated.handle((holders, failure) -> {
      if (failure != null) {
        throw notMet(concern, index, others.size() + 1);
      }
      return names(membership, holders);
    });
  }

  private boolean isSatisfiedByCommit(Concern concern) {
    CommitPolicy policy = consensus.commitPolicy();
    return switch (concern.getKind()) {
      case MAJORITY -> !concern.getApplied() && policy.commitsByMajority();
      case LOCAL -> true;
      case MEMBERS ->
          !concern.getApplied()
              && !policy.commitsByMajority()
              && concern.getMembers() <= policy.writeQuorum();
      case ALL, DEFAULT, UNRECOGNIZED -> false;
    };
  }

  private List<String> holderNames(Membership membership, long index) {
    Holders last = cachedHolders;
    if (last == null || last.index != index || !last.membership.equals(membership)) {
      last = new Holders(membership, index, names(membership, tracker.membersWith(index, false)));
      cachedHolders = last;
    }
    return last.names;
  }

  private boolean isMajority(Set<String> holders) {
    Set<String> all = new HashSet<>(holders);
    all.add(consensus.self());
    Membership now = consensus.membership();
    return new Membership(
            withData(now.voters()), withData(now.previousVoters()), now.learners(), now.peers())
        .isMajority(all);
  }

  private Set<String> withData(Set<String> members) {
    return members.stream().filter(witness.negate()).collect(Collectors.toSet());
  }

  private Set<String> memberIds(Membership membership) {
    boolean learnersMayVote = consensus.commitPolicy().commitsByMajority();
    Set<String> ids = new HashSet<>();
    Stream.concat(
            membership.allVoters(),
            membership.learners().stream().filter(id -> !(learnersMayVote && joining.test(id))))
        .filter(witness.negate())
        .forEach(ids::add);
    return ids;
  }

  private List<String> names(Membership membership, Set<String> holders) {
    return Stream.concat(Stream.of(consensus.self()), holders.stream())
        .map(membership::nameOf)
        .sorted()
        .toList();
  }

  private RequestException notMet(Concern concern, long index, int members) {
    List<String> acknowledgedBy =
        names(consensus.membership(), withData(tracker.membersWith(index, concern.getApplied())));
    int counted =
        consensus.replicas().isPresent()
            ? members
            : withData(consensus.membership().voters()).size();
    int required =
        switch (concern.getKind()) {
          case MEMBERS -> concern.getMembers();
          case MAJORITY -> counted / 2 + 1;
          case ALL, LOCAL, DEFAULT, UNRECOGNIZED -> members;
        };
    return new RequestException(
        Error.newBuilder()
            .setCode(ErrorCode.CONCERN_NOT_MET)
            .setOutcome(Outcome.APPLIED)
            .setIndex(index)
            .addAllAcknowledgedBy(acknowledgedBy)
            .setRequiredMembers(required)
            .setMessage(
                "committed at index "
                    + index
                    + " and "
                    + (concern.getApplied() ? "applied by " : "replicated to ")
                    + acknowledgedBy
                    + ", but the write concern required "
                    + required
                    + " members within the deadline; the write is not rolled back")
            .build());
  }
}
