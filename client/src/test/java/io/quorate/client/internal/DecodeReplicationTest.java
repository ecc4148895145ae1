package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.Replica;
import io.quorate.client.ReplicaState;
import io.quorate.client.ReplicationLag;
import io.quorate.client.ReplicationStats;
import io.quorate.client.ReplicationStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReplicationModeStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DecodeReplicationTest {
  private static final ClusterStatus CLUSTER =
      ClusterStatus.newBuilder()
          .setMode("primary-replica")
          .setReplication(ReplicationModeStatus.newBuilder().setMode("semi-sync"))
          .setLeader("n1")
          .addNodes(
              NodeStatus.newBuilder()
                  .setId("n1")
                  .setAddress("host1:7400")
                  .setReachable(true)
                  .setOperations(100)
                  .setTimeMs(1_700_000_000_000L)
                  .setReplicationLogSize(1_000_000))
          .addNodes(
              NodeStatus.newBuilder()
                  .setId("n2")
                  .setNodeId("uuid-2")
                  .setAddress("host2:7400")
                  .setReachable(true)
                  .setOperations(77)
                  .setLagOperations(23)
                  .setLagBytes(2300)
                  .setLagMs(1500)
                  .setReplicaState("lagging")
                  .setLastHeardMs(1_700_000_000_100L)
                  .setCatchUpMs(40)
                  .setLogBytesSent(5000)
                  .setLogBytesReceived(4000)
                  .setBytesReceived(300)
                  .setCheckpointBytes(300)
                  .setServesReads(false))
          .addNodes(
              NodeStatus.newBuilder()
                  .setId("n3")
                  .setAddress("host3:7400")
                  .setReplicaState("disconnected")
                  .setCatchUpMs(-1)
                  .setLogBytesSent(10))
          .build();

  @Test
  void decodesReplicationStatus() {
    assertEquals(
        new ReplicationStatus("semi-sync", "n1", "host1:7400", 1, 100, 1_000_000, 1500),
        new DecodeReplication(CLUSTER).status());
  }

  @Test
  void unresponsivePrimaryIsNotListedAndHasNoConnectedReplicas() {
    var cluster = CLUSTER.toBuilder().clearLeader();
    cluster.getReplicationBuilder().setPrimary("n1");
    var replication = new DecodeReplication(cluster.build());

    assertEquals(List.of("n2", "n3"), replication.replicas().stream().map(Replica::name).toList());
    assertEquals(0, replication.status().connectedReplicas());
  }

  @Test
  void decodesReplicationStats() {
    assertEquals(
        new ReplicationStats(
            5010,
            4300,
            Optional.of(Instant.ofEpochMilli(1_700_000_000_000L)),
            23,
            300,
            1,
            100,
            1_000_000),
        new DecodeReplication(CLUSTER).stats());
  }

  @Test
  void decodesEachReplica() {
    assertEquals(
        List.of(
            new Replica(
                "uuid-2",
                "n2",
                "host2:7400",
                ReplicaState.LAGGING,
                77,
                ReplicationLag.of(23, 2300, 1500),
                Optional.of(Duration.ofMillis(40)),
                Optional.of(Instant.ofEpochMilli(1_700_000_000_100L)),
                false),
            new Replica(
                "",
                "n3",
                "host3:7400",
                ReplicaState.DISCONNECTED,
                -1,
                ReplicationLag.of(-1, -1, -1),
                Optional.empty(),
                Optional.empty(),
                true)),
        new DecodeReplication(CLUSTER).replicas());
  }

  @Test
  void reportsUnknownValuesWithoutALeader() {
    var status = ClusterStatus.newBuilder().setMode("consensus").build();
    assertEquals(
        new ReplicationStatus("consensus", "", "", 0, -1, -1, -1),
        new DecodeReplication(status).status());
  }

  @Test
  void anUnknownLagIsEmpty() {
    var lag = DecodeReplication.lag(NodeStatus.newBuilder().setLagBytes(94).setLagMs(-1).build());
    assertEquals(
        new ReplicationLag(OptionalLong.empty(), OptionalLong.of(94), OptionalLong.empty()), lag);
  }
}
