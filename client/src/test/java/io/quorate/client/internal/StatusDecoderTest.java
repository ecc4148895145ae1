package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.NodeStatus;
import io.quorate.client.ReplicaState;
import io.quorate.client.ReplicationMode;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class StatusDecoderTest {
  @Test
  void takesTheReplicationFiguresFromTheServersSummary() {
    var status = ClusterStatus.newBuilder().setMode("primary-replica").setLeader("n1");
    status.getReplicationBuilder().setMode("semi-sync");
    status.addNodesBuilder().setId("n1").setNodeId("id-1").setReplicationLogSize(1000);
    status.addNodesBuilder().setId("n2").setNodeId("id-2").setReplicaState("lagging");
    status.addNodesBuilder().setId("witness").setNodeId("id-3");
    status
        .getSummaryBuilder()
        .setPrimaryId("id-1")
        .addReplicaIds("id-2")
        .setConnectedReplicas(1)
        .setMaxLagMs(1500);

    var replication = StatusDecoder.cluster(status.build()).replication();

    assertEquals(ReplicationMode.SEMI_SYNC, replication.mode());
    assertEquals(Optional.of("n1"), replication.primary().map(NodeStatus::name));
    assertEquals(List.of("n2"), replication.replicas().stream().map(NodeStatus::name).toList());
    assertEquals(ReplicaState.LAGGING, replication.replicas().get(0).progress().state());
    assertEquals(1, replication.connectedReplicas());
    assertEquals(Optional.of(Duration.ofMillis(1500)), replication.maxLag());
    assertEquals(OptionalLong.of(1000), replication.stats().logSize());
    assertEquals(OptionalLong.empty(), replication.stats().operationsPending());
  }

  @Test
  void unknownValuesAreEmptyAndUnrecognizedNamesAreUnknown() {
    var message = io.quorate.proto.v1.NodeStatus.newBuilder();
    var node =
        StatusDecoder.node(message.setState("hibernating").setLagBytes(94).setLagMs(-1).build());

    assertEquals(NodeStatus.State.UNKNOWN, node.state());
    assertEquals(Optional.empty(), node.raft().leader());
    assertEquals(
        new AdminResults.ReplicationLag(
            OptionalLong.empty(), OptionalLong.empty(), OptionalLong.of(94), Optional.empty()),
        node.progress().lag());
  }
}
