package io.quorate.server.cluster.status;

import io.quorate.command.TermIndex;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.Role;
import io.quorate.server.storage.state.StateAccess;
import io.quorate.status.NodeState;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Builds this node's own status without contacting other nodes. */
public final class LocalNodeStatusSupplier implements Supplier<NodeStatus> {
  private final NodeProfile profile;
  private final Replicator replicator;
  private final StateAccess replica;
  private final BooleanSupplier draining;
  private final Supplier<Map<String, String>> pendingReasons;
  private final Consumer<NodeStatus.Builder> details;

  /**
   * Creates the status supplier.
   *
   * @param details adds the fields that other components own (digest, log and disk statistics); may
   *     also override the node's state and give a reason
   */
  public LocalNodeStatusSupplier(
      NodeProfile profile,
      Replicator replicator,
      StateAccess replica,
      BooleanSupplier draining,
      Supplier<Map<String, String>> pendingReasons,
      Consumer<NodeStatus.Builder> details) {
    this.profile = profile;
    this.replicator = replicator;
    this.replica = replica;
    this.draining = draining;
    this.pendingReasons = pendingReasons;
    this.details = details;
  }

  @Override
  public NodeStatus get() {
    Leadership leadership = replicator.leadership();
    Membership membership = replicator.membership();
    TermIndex applied = replica.applied();
    NodeStatus.Builder status =
        NodeStatus.newBuilder()
            .setId(profile.name())
            .setNodeId(replicator.self())
            .setAddress(profile.grpc())
            .setRaft(profile.raft())
            .setHttp(profile.http())
            .setVersion(profile.version())
            .setRole(leadership.role().label())
            .setVoter(membership.voters().contains(replicator.self()))
            .setReachable(true)
            .setTerm(leadership.term())
            .setLeader(leadership.leader().isEmpty() ? "" : membership.nameOf(leadership.leader()))
            .setLeaderReady(leadership.ready())
            .setAppliedIndex(Math.max(0, applied.index()))
            .setAppliedTerm(Math.max(0, applied.term()))
            .setDurableIndex(Math.max(0, replica.durable().index()))
            .setCommitIndex(Math.max(0, replicator.commitIndex()))
            .setLagMs(leadership.isLeader() ? 0 : -1)
            .setCatchUpMs(leadership.isLeader() ? 0 : -1)
            .setWallMs(System.currentTimeMillis())
            .setState(state(leadership).label());
    if (leadership.isLeader()) {
      for (String peer : replicator.otherMemberIds()) {
        status
            .addPeerContactsBuilder()
            .setPeerId(peer)
            .setSinceContactMs(replicator.sinceLastReply(peer).map(Duration::toMillis).orElse(-1L));
      }
    }
    pendingReasons
        .get()
        .forEach((id, reason) -> status.addMemberIssuesBuilder().setPeerId(id).setReason(reason));
    addConfiguration(status);
    details.accept(status);
    return status.build();
  }

  /** Must follow the read of the commit index, so that the configuration is at least as recent. */
  private void addConfiguration(NodeStatus.Builder status) {
    long index = replicator.configurationIndex();
    Membership membership = replicator.membership();
    if (index == replicator.configurationIndex()) {
      status
          .getRaftConfigurationBuilder()
          .setIndex(index)
          .addAllVoterIds(membership.voters())
          .addAllPreviousVoterIds(membership.previousVoters())
          .addAllLearnerIds(membership.learners());
    }
  }

  private NodeState state(Leadership leadership) {
    if (leadership.role() == Role.NONE) {
      return NodeState.STARTING;
    }
    if (draining.getAsBoolean()) {
      return NodeState.DRAINING;
    }
    // A learner that has no entries yet has no data to serve, not even stale data.
    return leadership.role() == Role.LEARNER && replicator.commitIndex() < 0
        ? NodeState.JOINING
        : NodeState.RUNNING;
  }
}
