package io.quorate.server.raft;

import io.quorate.command.ReplicaSet;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationSettings;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The policy of async, semi-sync and sync mode with an appointed primary. The primary is the only
 * voter, and a write waits for the write quorum of the in-sync set. No in-sync set is in effect
 * until a new cluster's primary has recorded the first one.
 */
public final class PrimaryCommitPolicy implements CommitPolicy {
  private final Replicator replicator;
  private final NodeConfig config;

  public PrimaryCommitPolicy(Replicator replicator, NodeConfig config) {
    this.replicator = replicator;
    this.config = config;
  }

  @Override
  public boolean hasPrimary() {
    return true;
  }

  @Override
  public boolean hasRecordedPrimary() {
    GroupSpec epoch = replicator.origin();
    return replicator.replicas().isPresent() || (epoch.history() != null && !epoch.isElected());
  }

  /**
   * Returns whether this node is the primary, which means that it is the only Raft voter and
   * automatic failover is off.
   */
  public boolean isLocalPrimary() {
    Membership membership = replicator.membership();
    return !replicator.origin().isElected()
        && membership.voters().size() == 1
        && membership.voters().contains(replicator.self())
        && membership.previousVoters().isEmpty();
  }

  @Override
  public int writeQuorum() {
    Optional<ReplicaSet> current = replicator.replicas();
    return current.isPresent() ? current.get().writeQuorum() : 0;
  }

  @Override
  public Concern defaultConcern() {
    int members = writeQuorum();
    return switch (members) {
      case 0 -> Concern.getDefaultInstance();
      case 1 -> Concern.newBuilder().setKind(Concern.Kind.LOCAL).build();
      default -> Concern.newBuilder().setKind(Concern.Kind.MEMBERS).setMembers(members).build();
    };
  }

  @Override
  public boolean forwardsWrites() {
    return config.get(ReplicationSettings.FORWARD_WRITES) || replicator.replicas().isEmpty();
  }

  /**
   * Returns the replication mode that this node enforces as the primary, given the current in-sync
   * set.
   */
  public EffectiveReplicationMode mode(Optional<ReplicaSet> current) {
    // Right after a promotion, the state machine still has the previous primary's in-sync set,
    // until the new primary's first log entry takes effect.
    return EffectiveReplicationMode.of(
        config,
        replicator.origin(),
        current
            .filter(set -> set.epoch() == replicator.epoch())
            .or(() ->
                Optional.ofNullable(replicator.origin().history()).map(EpochHistory::initialSet)));
  }

  @Override
  public Optional<String> primaryBlockedReason() {
    Optional<String> unconfirmed = replicator.unconfirmedReason();
    if (unconfirmed.isPresent()) {
      return unconfirmed;
    }
    Optional<ReplicaSet> known = replicator.replicas();
    int replicas = known.map(current -> current.members().size() - 1).orElse(0);
    EffectiveReplicationMode mode = mode(known);
    if (mode.isSync() && isLocalPrimary() && replicas < mode.syncQuorum()) {
      return Optional.of(
          "mode sync waits for %d replicas, and %s: start %d more"
              .formatted(
                  mode.syncQuorum(),
                  replicas == 0 ? "none has joined" : "only " + replicas + " have joined",
                  mode.syncQuorum() - replicas));
    }
    return known
        .flatMap(this::quorumShortfall)
        .or(() -> replicator.nextReplicas().flatMap(this::quorumShortfall));
  }

  private Optional<String> quorumShortfall(ReplicaSet current) {
    if (replicator.isBecomingLeader()) {
      // The new leader has not contacted the replicas yet, so writes wait instead of failing.
      return Optional.empty();
    }
    Membership membership = replicator.membership();
    List<String> listed =
        current.members().stream().filter(id -> membership.peer(id).isPresent()).toList();
    List<String> unresponsive = listed.stream().filter(id -> !isReachable(id)).toList();
    if (listed.size() - unresponsive.size() >= current.writeQuorum()) {
      return Optional.empty();
    }
    String reason =
        unresponsive.isEmpty()
            ? "too few are left after a replica was removed: start another replica"
            : membership.names(unresponsive)
                + " cannot be reached: restart it, or lower the requirement with `quorate"
                + " replication mode`; if it is permanently lost, start another replica and then"
                + " run `quorate node remove --force`";
    return Optional.of(
        "mode %s requires every write on %d members, and %s"
            .formatted(current.mode(), current.writeQuorum(), reason));
  }

  @Override
  public Optional<ReplicationModeStatus> status() {
    Optional<ReplicaSet> current = replicator.replicas();
    if (isLocalPrimary()) {
      return Optional.of(
          ReplicationModeStatus.newBuilder()
              .setMode(mode(current).name())
              .setSyncQuorum(mode(current).syncQuorum())
              .setMembers(current.map(ReplicaSet::writeQuorum).orElse(1))
              .setDesiredMembers(mode(current).members())
              .setBlockedReason(
                  replicator.isBecomingLeader()
                      ? "too few members are following the new primary so far"
                      : primaryBlockedReason().orElse(""))
              .addAllMemberIds(current.map(ReplicaSet::members).orElse(Set.of()))
              .build());
    }
    return current.map(known ->
        ReplicationModeStatus.newBuilder()
            .setMode(known.mode())
            .setSyncQuorum(known.syncQuorum())
            .setMembers(known.writeQuorum())
            .setDesiredMembers(known.writeQuorum())
            .build());
  }

  /** Returns whether the member is this node or has responded to it recently. */
  public boolean isReachable(String member) {
    return member.equals(replicator.self()) || replicator.isResponsive(member);
  }
}
