package io.quorate.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.BackupStatus;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackupSummaryTest {
  @Test
  void showsTheFreshestBackupAndEveryError() {
    var status =
        summary(
            node("n1", report().setFailures(2).setError("access denied")),
            node("n2", report().setLatestId("new").setAgeMs(10)),
            node("n3", report().setLatestId("old").setAgeMs(500).setFailures(1)));
    assertEquals("new", status.getBackup().getLatestId());
    assertEquals(3, status.getBackup().getFailures());
    assertEquals(List.of("scheduled backup failed on n1: access denied"), status.getWarningsList());
  }

  @Test
  void warnsWhenTheLatestBackupIsOverdue() {
    assertEquals(0, summary(node("n1", report().setAgeMs(150))).getWarningsCount());
    assertTrue(summary(node("n1", report().setAgeMs(151))).getWarnings(0).contains("overdue"));
  }

  @Test
  void warnsOnceIfTheRepositoryBelongsToAnotherCluster() {
    var refused = report().setRefusal("refused");
    var status = summary(node("n1", report()), node("n2", refused), node("n3", refused));
    assertEquals(List.of("refused"), status.getWarningsList());
  }

  @Test
  void reportsNothingWithoutASchedule() {
    assertFalse(summary(NodeStatus.getDefaultInstance()).hasBackup());
  }

  private static BackupStatus.Builder report() {
    return BackupStatus.newBuilder().setIntervalMs(100);
  }

  private static NodeStatus node(String name, BackupStatus.Builder report) {
    return NodeStatus.newBuilder().setId(name).setBackup(report).build();
  }

  private static ClusterStatus summary(NodeStatus... nodes) {
    var status = ClusterStatus.newBuilder();
    BackupSummary.addTo(status, List.of(nodes));
    return status.build();
  }
}
