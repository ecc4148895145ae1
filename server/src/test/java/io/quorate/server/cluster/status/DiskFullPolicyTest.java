package io.quorate.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.storage.disk.DiskSpace;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests when the leader rejects writes because too many voters have a full disk. The node under
 * test is a, the leader of {a, b, c}.
 */
class DiskFullPolicyTest {
  private final FakeReplicator raft = new FakeReplicator("a").voters("a", "b", "c").lead(3);
  private ClusterStatus status = ClusterStatus.getDefaultInstance();
  private DiskSpace space = DiskSpace.OK;
  private int statusQueries;
  private int stepDowns;
  private boolean othersHaveSpace;
  private final DiskFullPolicy policy =
      new DiskFullPolicy(raft, () -> space, () -> othersHaveSpace);

  private ClusterStatus queryStatus() {
    statusQueries++;
    return status;
  }

  private Optional<String> poll(String a, String b, String c) {
    space = a.equals("disk_full") ? DiskSpace.FULL : DiskSpace.OK;
    status =
        ClusterStatus.newBuilder()
            .addNodes(node("a", a))
            .addNodes(node("b", b))
            .addNodes(node("c", c))
            .build();
    stepDowns += policy.poll(this::queryStatus) ? 1 : 0;
    return policy.rejectionReason();
  }

  private static NodeStatus node(String name, String state) {
    return NodeStatus.newBuilder()
        .setId(name)
        .setVoter(true)
        .setState(state)
        .setReachable(!state.equals("unreachable"))
        .build();
  }

  @Test
  void allowsWritesWithOneFullDisk() {
    assertEquals(Optional.empty(), poll("disk_full", "running", "running"));
  }

  @Test
  void aFullLeaderStepsDownOnlyWhileAMajorityHasFreeSpace() {
    poll("disk_full", "running", "running");
    for (int i = 0; i < 100; i++) {
      poll("disk_full", "disk_full", "running");
    }
    assertEquals(0, stepDowns, "the disks filled up together");
    for (int i = 0; i < 100; i++) {
      poll("disk_full", "running", "running");
    }
    assertEquals(2, stepDowns, "one attempt and one retry");
  }

  @Test
  void rejectsGrowthUnlessAMajorityHasFreeSpace() {
    String reason = poll("disk_full", "disk_full", "running").orElseThrow();
    assertTrue(reason.startsWith("the disks of a, b are full"), reason);
    assertTrue(poll("running", "disk_full", "unreachable").isPresent());
    assertEquals(
        Optional.empty(),
        poll("running", "disk_full", "running"),
        "the rejection clears automatically");
  }

  @Test
  void unreachableNodeDoesNotCountAsFull() {
    assertEquals(Optional.empty(), poll("running", "unreachable", "unreachable"));
  }

  @Test
  void followerRejectsNothing() {
    assertTrue(poll("disk_full", "disk_full", "disk_full").isPresent());
    raft.follow("b", 4);
    assertEquals(Optional.empty(), poll("disk_full", "disk_full", "disk_full"));
  }

  @Test
  void queriesRarelyWhileTheLocalDiskHasSpace() {
    for (int i = 0; i < 100; i++) {
      poll("running", "running", "running");
    }
    assertEquals(4, statusQueries);
  }

  @Test
  void needsNoPollsUntilAMemberMayBeFull() {
    othersHaveSpace = true;
    assertFalse(policy.needsPoll());

    othersHaveSpace = false;
    assertTrue(policy.needsPoll());
    assertTrue(poll("running", "disk_full", "disk_full").isPresent());

    othersHaveSpace = true;
    while (policy.needsPoll()) {
      poll("running", "running", "running");
    }
    assertEquals(Optional.empty(), policy.rejectionReason());
  }

  @Test
  void queriesMoreOftenAsTheLocalDiskFills() {
    space = DiskSpace.LOW;
    for (int i = 0; i < 100; i++) {
      policy.poll(this::queryStatus);
    }
    assertEquals(20, statusQueries);
    space = DiskSpace.FULL;
    policy.poll(this::queryStatus);
    policy.poll(this::queryStatus);
    assertEquals(22, statusQueries);
  }
}
