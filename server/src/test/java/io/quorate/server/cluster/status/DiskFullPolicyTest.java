package io.quorate.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.storage.disk.DiskSpace;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** On a, which leads {a, b, c}. */
class DiskFullPolicyTest {
  private final FakeReplicator raft = new FakeReplicator("a").voters("a", "b", "c").lead(3);
  private ClusterStatus status = ClusterStatus.getDefaultInstance();
  private DiskSpace space = DiskSpace.OK;
  private int asked;
  private final DiskFullPolicy disks =
      new DiskFullPolicy(
          raft,
          () -> space,
          () -> {
            asked++;
            return status;
          });

  private Optional<String> look(String a, String b, String c) {
    space = a.equals("disk_full") ? DiskSpace.FULL : DiskSpace.OK;
    status =
        ClusterStatus.newBuilder()
            .addNodes(node("a", a))
            .addNodes(node("b", b))
            .addNodes(node("c", c))
            .build();
    disks.look();
    return disks.refusal();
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
  void oneFullDiskIsThatNodesAffair() {
    assertEquals(Optional.empty(), look("disk_full", "running", "running"));
  }

  @Test
  void withoutAMajorityThatHasRoomNothingMayGrow() {
    String why = look("disk_full", "disk_full", "running").orElseThrow();
    assertTrue(why.startsWith("the disks of a, b are full"), why);
    assertTrue(look("running", "disk_full", "unreachable").isPresent());
    assertEquals(Optional.empty(), look("running", "disk_full", "running"), "it clears by itself");
  }

  @Test
  void aSilentNodeIsNoFullDisk() {
    assertEquals(Optional.empty(), look("running", "unreachable", "unreachable"));
  }

  @Test
  void whoDoesNotLeadRefusesNothing() {
    assertTrue(look("disk_full", "disk_full", "disk_full").isPresent());
    raft.follow("b", 4);
    assertEquals(Optional.empty(), look("disk_full", "disk_full", "disk_full"));
  }

  @Test
  void withoutASignOfAFullDiskItSeldomAsks() {
    for (int i = 0; i < 100; i++) {
      look("running", "running", "running");
    }
    assertEquals(4, asked);
  }

  @Test
  void theLessIsLeftHereTheOftenerItAsks() {
    space = DiskSpace.LOW;
    for (int i = 0; i < 100; i++) {
      disks.look();
    }
    assertEquals(20, asked);
    space = DiskSpace.FULL;
    disks.look();
    disks.look();
    assertEquals(22, asked);
  }
}
