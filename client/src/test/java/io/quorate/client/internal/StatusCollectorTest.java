package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatusCollectorTest {
  private static ClusterStatus view(String node, String leader, long epoch, String group) {
    return ClusterStatus.newBuilder()
        .setGroupId(group)
        .setReportedBy(node)
        .setLeader(leader)
        .setEpoch(epoch)
        .setWritable(true)
        .build();
  }

  @Test
  void aPrimaryOfAnEarlierEpochIsReported() {
    var merged = StatusCollector.merge(List.of(view("n1", "n1", 1, "g"), view("n2", "n2", 2, "g")));
    assertEquals("n2", merged.getLeader());
    assertEquals(
        List.of(
            "n1 still acts as the leader, in epoch 1, and accepts writes that may be lost; stop"
                + " it"),
        merged.getWarningsList());
  }

  @Test
  void aMirrorThatIsCutOffReportsItsOwnState() {
    var mirror = MirrorStatus.newBuilder().setName("m1").setNodeId("id-m1");
    var own =
        view("m1", "", 1, "g").toBuilder().setTerm(9).addMirrors(mirror.setState("disconnected"));
    var member =
        view("n1", "", 1, "g").toBuilder()
            .addNodes(NodeStatus.newBuilder().setId("n1"))
            .addMirrors(mirror.setState("unreachable"));
    var merged = StatusCollector.merge(List.of(own.build(), member.build()));
    assertEquals(member.getNodesList(), merged.getNodesList());
    assertEquals(own.getMirrorsList(), merged.getMirrorsList());
  }

  @Test
  void anEndpointOfAnotherClusterIsReportedAndIgnored() {
    var merged =
        StatusCollector.merge(List.of(view("n1", "n1", 1, "g"), view("x", "x", 9, "other")));
    assertEquals("n1", merged.getLeader());
    assertEquals(
        List.of("the endpoint of x belongs to another cluster, with group id other"),
        merged.getWarningsList());
  }
}
