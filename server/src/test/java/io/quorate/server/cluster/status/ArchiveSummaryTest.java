package io.quorate.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ArchiveStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArchiveSummaryTest {
  private static final NodeStatus FOLLOWER = node("n2", point(100).setGaps(1).setLastGap("gap"));

  @Test
  void showsTheWritersRecoveryPointAndTheGapsOfAllNodes() {
    var status = summary("n1", node("n1", point(200).setWriter("n1")), FOLLOWER);
    assertEquals(
        point(200).setWriter("n1").setGaps(1).setLastGap("gap").build(), status.getArchive());
    assertEquals(List.of(), status.getWarningsList());
  }

  @Test
  void keepsTheLastRecoveryPointWhileThereIsNoLeader() {
    var status = summary("", node("n1", point(50)), FOLLOWER);
    assertEquals(100, status.getArchive().getRecoveryPointMs());
    assertTrue(status.getWarnings(0).contains("no leader"));
  }

  @Test
  void keepsTheLastRecoveryPointUntilANewLeaderHasItsOwn() {
    var leader = ArchiveStatus.newBuilder().setWriter("n1");
    assertEquals(
        100, summary("n1", node("n1", leader), FOLLOWER).getArchive().getRecoveryPointMs());
    var withdrawn = summary("n1", node("n1", leader.setError("no backup")), FOLLOWER);
    assertFalse(withdrawn.getArchive().hasRecoveryPointMs());
    assertTrue(withdrawn.getWarnings(0).endsWith("no backup"));
  }

  @Test
  void warnsAboutSettingsThatDifferBetweenNodes() {
    var status =
        summary(
            "n1",
            NodeStatus.newBuilder().setId("n1").build(),
            FOLLOWER,
            node("n3", point(100).setRepository("/other")));
    assertTrue(status.getWarnings(0).contains("not set on the leader, n1"));
    assertTrue(status.getWarnings(1).contains("n3 to /other"));
  }

  @Test
  void reportsNothingWithoutAnArchive() {
    assertFalse(summary("", NodeStatus.getDefaultInstance()).hasArchive());
  }

  private static ArchiveStatus.Builder point(long timeMs) {
    return ArchiveStatus.newBuilder().setRecoveryPointMs(timeMs);
  }

  private static NodeStatus node(String name, ArchiveStatus.Builder report) {
    return NodeStatus.newBuilder().setId(name).setArchive(report).build();
  }

  private static ClusterStatus summary(String leader, NodeStatus... nodes) {
    var status = ClusterStatus.newBuilder().setLeader(leader);
    ArchiveSummary.addTo(status, List.of(nodes));
    return status.build();
  }
}
