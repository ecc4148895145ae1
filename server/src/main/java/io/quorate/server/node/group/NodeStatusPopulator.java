package io.quorate.server.node.group;

import io.quorate.engine.Engine;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.config.ElectionSettings;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.raft.ElectionTimeout;
import io.quorate.server.ratis.RaftMemberSupervisor;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.replication.consistency.ConsistencyChecker;
import io.quorate.server.replication.promotion.PromotionCoordinator;
import io.quorate.server.storage.state.AuthPolicyStore;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;
import java.util.Optional;

/**
 * Fills in this node's status with the fields that the Raft group's components report, and with any
 * current problem.
 */
record NodeStatusPopulator(GroupCoreComponents core, ConsistencyChecker checker) {
  /**
   * Adds the details to {@code status}. If the node has a problem, this overwrites the state and
   * reason fields.
   */
  void addTo(NodeStatus.Builder status) {
    RatisGroup replicator = core.replicator;
    boolean open =
        core.witness ? core.state.isOpen() : core.state.query(e -> describe(e, status)).isPresent();
    core.statusFields.forEach(fields -> fields.accept(status));
    // A new member serves without access control while its leader reports none, so a leader that
    // has not caught up must not report that.
    AuthPolicyStore policies = core.node.policies();
    if ((core.isLeader() && policies.isCatchingUp())
        || policies.current().filter(AuthPolicy::getEnabled).isPresent()) {
      status.getSecurityBuilder().setAuthEnforced(true);
    }
    if (core.witness && NodeRole.of(status) == NodeRole.FOLLOWER) {
      status.setRole(NodeRole.WITNESS.label());
    } else if (core.witness && NodeRole.of(status) == NodeRole.LEADER) {
      status.setReason(
          "it is a witness with the newest log and will transfer leadership to the first data"
              + " member that catches up. "
              + PromotionCoordinator.WITNESS_ADVICE);
    }
    status
        .setRegion(core.config.get(NodeSettings.REGION))
        .setPriority(core.config.get(ElectionSettings.PRIORITY))
        .setRecentStartMs(core.recentStartMs.getAsLong());
    status.setReadWeight(core.config.get(RequestSettings.READ_WEIGHT));
    ElectionTimeout timeout = replicator.electionTimeout();
    status
        .getElectionTimeoutBuilder()
        .setMinMs(timeout.min().toMillis())
        .setMaxMs(timeout.max().toMillis())
        .setReason(timeout.reason().toString());
    Optional<String> recovery = replicator.recoveryReason();
    status.setCannotAppend(recovery.isPresent());
    Optional<String> halted = Optional.ofNullable(core.state.haltReason());
    Optional<String> stopped = core.supervisor.stopReason();
    Optional<String> unconfirmed = replicator.unconfirmedReason();
    if (halted.isPresent()) {
      status.setState(NodeState.HALTED.label()).setReason(halted.get());
    } else if (stopped.equals(Optional.of(RaftMemberSupervisor.FULL_SYNC))) {
      status.setState(NodeState.SYNCING.label()).setReason(stopped.get()).setCannotAppend(true);
    } else if (stopped.isPresent()) {
      String reason = stopped.get();
      boolean full = reason.equals(NodeState.DISK_FULL.label());
      status.setState((full ? NodeState.DISK_FULL : NodeState.STOPPED).label()).setReason(reason);
    } else if (replicator.fenceReason().isPresent()) {
      status
          .setState(NodeState.DISK_STALLED.label())
          .setReason(replicator.fenceReason().orElse(""));
    } else if (replicator.isIsolated()) {
      status
          .setState(NodeState.ISOLATED.label())
          .setReason("requested with `quorate leader isolate`");
    } else if (!open && NodeRole.of(status) == NodeRole.NONE) {
      status.setState(NodeState.STARTING.label());
    } else if (core.fetcher.isFetching()) {
      status.setState(NodeState.SYNCING.label());
      if (core.fetcher.stats().lastError().isPresent()) {
        status.setReason(core.fetcher.withLastError("retrying"));
      }
    } else if (recovery.isPresent()) {
      status
          .setState(NodeState.RECOVERING.label())
          .setReason(core.fetcher.withLastError(recovery.get()));
    } else if (replicator.log().isReplaying() && NodeRole.of(status) != NodeRole.NONE) {
      status.setState(NodeState.REPLAYING.label()).setReason(replicator.log().toString());
    } else if (unconfirmed.isPresent()) {
      status.setState(NodeState.UNCONFIRMED.label()).setReason(unconfirmed.get());
    } else if (core.isDiskFull()) {
      status
          .setState(NodeState.DISK_FULL.label())
          .setReason("free space is below disk.min_free_bytes; reads and deletes still work");
    } else if (checker.dispute().isPresent()) {
      status.setReason(checker.dispute().orElse(""));
    }
  }

  private NodeStatus.Builder describe(Engine engine, NodeStatus.Builder status) {
    var digest = engine.digest();
    var stats = engine.stats();
    return status
        .setDigest(digest.root())
        .setDigestIndex(Math.max(0, digest.applied().index()))
        .setTimeMs(engine.timeMs())
        .setKeys(engine.countKeys())
        .setDataBytes(stats.diskBytes())
        .setOperations(stats.nextChange() - 1);
  }
}
