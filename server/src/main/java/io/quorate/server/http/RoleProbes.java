package io.quorate.server.http;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.HealthFault;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.health.NodeHealth;
import io.quorate.status.FaultKind;
import io.quorate.status.NodeRole;
import io.quorate.status.NodeState;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tells a load balancer whether this node is the leader or a replica. Contacts no other node. */
record RoleProbes(NodeHealth health, Supplier<NodeStatus> status) {

  RoleProbes(NodeHealth health) {
    this(health, NodeHealth.recent(health::status));
  }

  record ReplicaQuery(
      @JsonPropertyDescription("fails if the node's lag is higher than this, or unknown")
          @Nullable Long maxLagMs) {}

  Optional<String> notLeaderReason() {
    return health.notServingReason().or(() -> leaderProblem(status.get()));
  }

  Optional<String> notReplicaReason(ReplicaQuery query) {
    return health.notServingReason().or(() -> replicaProblem(status.get(), query.maxLagMs()));
  }

  private static Optional<String> leaderProblem(NodeStatus self) {
    if (NodeRole.of(self) != NodeRole.LEADER) {
      return Optional.of("this node is not the leader or primary");
    }
    // A primary that cannot reach its write quorum may have been replaced without knowing it.
    String blocked = self.getReplication().getBlockedReason();
    if (!blocked.isEmpty()) {
      return Optional.of(blocked);
    }
    for (HealthFault fault : self.getFaultsList()) {
      // A long entry delays writes, but closing their connections would only lose their outcomes.
      if (FaultKind.of(fault).stopsWrites() && FaultKind.of(fault) != FaultKind.APPLY) {
        return Optional.of(fault.getReason());
      }
    }
    return self.getLeaderReady()
        ? Optional.empty()
        : Optional.of("this leader is not ready for writes");
  }

  private static Optional<String> replicaProblem(NodeStatus self, @Nullable Long maxLagMs) {
    if (NodeRole.of(self) == NodeRole.LEADER) {
      return Optional.of("this node is the leader or primary");
    }
    if (NodeState.of(self) == NodeState.DRAINING) {
      return Optional.of("this node is drained for maintenance");
    }
    if (self.getReadWeight() == 0) {
      return Optional.of("this node's reads.weight is 0");
    }
    // Clients that follow the topology avoid the same members.
    if (NodeRole.of(self) == NodeRole.WITNESS
        || self.getReplicasList().stream()
            .filter(replica -> replica.getNodeId().equals(self.getNodeId()))
            .anyMatch(replica -> replica.hasServesReads() && !replica.getServesReads())) {
      return Optional.of("this node is a witness, is syncing, or exceeds replication.max_lag");
    }
    long lagMs = self.getLagMs();
    return maxLagMs == null || (lagMs >= 0 && lagMs <= maxLagMs)
        ? Optional.empty()
        : Optional.of(
            "this node's lag is %s, but max_lag_ms is %d"
                .formatted(lagMs < 0 ? "unknown" : lagMs + " ms", maxLagMs));
  }
}
