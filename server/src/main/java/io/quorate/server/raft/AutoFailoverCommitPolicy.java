package io.quorate.server.raft;

import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ReplicationModeStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The commit policy for the async, semi-sync and sync replication modes with automatic failover, in
 * which the members elect their leader. The replication mode never changes during the life of this
 * object, because a mode change starts a new epoch, which reopens the Raft group.
 */
public final class AutoFailoverCommitPolicy implements CommitPolicy, SyncQuorum {
  /**
   * Lookups of member properties that the Raft configuration does not record, such as whether a
   * member is a witness. Each predicate takes a peer id.
   */
  public record Peers(
      Predicate<String> isWitness,
      Predicate<String> hasData,
      Predicate<String> isIntendedVoter,
      Predicate<String> isConnected) {}

  private final Replicator replicator;
  private final EffectiveReplicationMode mode;
  private final Peers peers;

  /**
   * Whether sync mode temporarily requires fewer copies of each write than configured. This is the
   * case after an operator has forced a promotion, until enough members have rejoined the new
   * primary.
   */
  private volatile boolean reduced;

  AutoFailoverCommitPolicy(Replicator replicator, EffectiveReplicationMode mode, Peers peers) {
    GroupSpec epoch = replicator.origin();
    this.replicator = replicator;
    this.mode = mode;
    this.peers = peers;
    this.reduced = epoch.history() != null && epoch.history().initialSet().forced();
  }

  @Override
  public boolean acknowledgesEarly() {
    return mode.isAsync();
  }

  @Override
  public SyncQuorum syncQuorum() {
    return this;
  }

  @Override
  public Concern defaultConcern() {
    int members = members();
    return members == 0
        ? Concern.getDefaultInstance()
        : Concern.newBuilder().setKind(Concern.Kind.MEMBERS).setMembers(members).build();
  }

  @Override
  public int members() {
    if (!mode.isSync()) {
      return 0;
    }
    if (!reduced) {
      return mode.members();
    }
    Membership membership = replicator.membership();
    long present =
        dataMembers().stream()
            .filter(id -> !membership.learners().contains(id) || !peers.isIntendedVoter().test(id))
            .count();
    if (present >= mode.members()) {
      reduced = false;
    }
    return Math.clamp(present, 1, mode.members());
  }

  @Override
  public boolean isMetBy(Set<String> holders) {
    return holders.stream().filter(this::hasData).count() >= members();
  }

  @Override
  public Optional<String> writeRejectionReason() {
    int required = members();
    if (required == 0) {
      return Optional.empty();
    }
    List<String> members = dataMembers();
    List<String> missing = members.stream().filter(id -> !isReachable(id)).toList();
    if (members.size() - missing.size() >= required) {
      return Optional.empty();
    }
    String cause =
        missing.isEmpty()
            ? "the cluster has only %d with data: add a replica".formatted(members.size())
            : replicator.membership().names(missing) + " cannot be reached: restart or replace it";
    return Optional.of(
        "mode sync requires every write on %d members, and %s, or lower the requirement with `quorate replication mode`"
            .formatted(required, cause));
  }

  @Override
  public Optional<ReplicationModeStatus> status() {
    int majority = replicator.membership().voters().size() / 2 + 1;
    int defaultQuorum = mode.isAsync() ? 1 : majority;
    ReplicationModeStatus.Builder status =
        ReplicationModeStatus.newBuilder()
            .setAutoFailover(true)
            .setMode(mode.name())
            .setSyncQuorum(mode.syncQuorum())
            .setMembers(mode.isSync() ? members() : defaultQuorum)
            .setDesiredMembers(mode.isSync() ? mode.members() : defaultQuorum)
            .addAllMemberIds(dataMembers());
    if (replicator.leadership().isLeader()) {
      writeRejectionReason().ifPresent(status::setBlockedReason);
    }
    return Optional.of(status.build());
  }

  private List<String> dataMembers() {
    return replicator.membership().peers().stream()
        .map(PeerAddress::id)
        .filter(this::hasData)
        .toList();
  }

  private boolean hasData(String id) {
    return id.equals(replicator.self()) ? !peers.isWitness().test(id) : peers.hasData().test(id);
  }

  /**
   * Returns whether the member has responded recently. A new leader has no responses yet, so it
   * uses the state of its peer connections until it is ready.
   */
  private boolean isReachable(String id) {
    return id.equals(replicator.self())
        || (replicator.sinceLastReply(id).isPresent()
            ? replicator.isResponsive(id)
            : replicator.isBecomingLeader() && peers.isConnected().test(id));
  }
}
