package io.quorate.server.node.group;

import io.quorate.engine.Engine;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.config.ElectionSettings;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.health.MemberHealth;
import io.quorate.server.raft.ElectionTimeout;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.replication.consistency.ConsistencyChecker;
import io.quorate.server.replication.promotion.PromotionCoordinator;
import io.quorate.server.storage.state.AuthPolicyStore;
import io.quorate.status.NodeRole;

/**
 * Fills in this node's status with the fields that the Raft group's components report, and with any
 * current problem.
 */
record NodeStatusPopulator(
    GroupCoreComponents core, MemberHealth health, ConsistencyChecker checker) {
  /** Returns the fields that rarely change, and that other members remember if this one fails. */
  NodeStatus summary() {
    var status =
        NodeStatus.newBuilder()
            .setId(core.node.profile().name())
            .setNodeId(core.replicator.self())
            .setVersion(core.node.profile().version());
    addSettings(status);
    if (!core.witness) {
      core.state.query(engine -> engine.stats().diskBytes()).ifPresent(status::setDataBytes);
    }
    return status.build();
  }

  private void addSettings(NodeStatus.Builder status) {
    status
        .setEtcd(core.config.etcdAddress())
        .setRegion(core.config.get(NodeSettings.REGION))
        .setPriority(core.config.get(ElectionSettings.PRIORITY))
        .setReadWeight(core.config.get(RequestSettings.READ_WEIGHT));
  }

  /**
   * Adds the details to {@code status}. If the node has a problem, this overwrites the state and
   * reason fields.
   */
  void addTo(NodeStatus.Builder status) {
    RatisGroup replicator = core.replicator;
    if (!core.witness) {
      var _ = core.state.query(engine -> describe(engine, status));
    }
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
    addSettings(status.setRecentStartMs(core.recentStartMs.getAsLong()));
    ElectionTimeout timeout = replicator.electionTimeout();
    status
        .getElectionTimeoutBuilder()
        .setMinMs(timeout.min().toMillis())
        .setMaxMs(timeout.max().toMillis())
        .setReason(timeout.reason().toString());
    checker.dispute().ifPresent(status::setReason);
    health.describe(status);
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
