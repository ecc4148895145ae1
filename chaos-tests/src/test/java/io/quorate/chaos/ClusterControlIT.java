package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.invariant.RaftInvariants;
import io.quorate.client.Kv;
import io.quorate.client.QuorateClient;
import io.quorate.harness.local.LocalCluster;
import io.quorate.testkit.ClusterControl;
import io.quorate.testkit.QuorateCluster;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.util.SetSystemProperty;

/**
 * Exercises the test kit the way a user's test would. The nodes start from the runnable jar, whose
 * AOT cache halves their startup time. The consumer tests start them from an application's class
 * path.
 */
@SetSystemProperty(key = "java.class.path", value = "../cli/target/quorate.jar")
@QuorateCluster(
    nodes = 3,
    settings = {"preset=ci", "disk.ballast_bytes=1MiB"})
class ClusterControlIT {
  private static final RaftInvariants INVARIANTS = new RaftInvariants();

  private final Kv kv;
  private final ClusterControl cluster;

  ClusterControlIT(QuorateClient client, ClusterControl cluster) {
    // A node's first write can take seconds on a busy machine.
    this.kv = client.kv().withTimeout(Cluster.TIMEOUT);
    this.cluster = cluster;
  }

  @AfterEach
  void checkRaftInvariants() throws ReflectiveOperationException {
    // The test kit does not expose the nodes' files.
    var processes = ClusterControl.class.getDeclaredField("processes");
    processes.setAccessible(true);
    LocalClusterInvariants.check(INVARIANTS, (LocalCluster) processes.get(cluster));
  }

  private void put(String key, String value) {
    assertTrue(kv.put(key, value).version() > 0);
  }

  private void assertValue(String key, String value) {
    assertEquals(value, kv.get(key).valueString().orElseThrow());
  }

  @Test
  void killedLeaderIsReplacedAndRejoins() {
    put("killed", "before");
    var killed = cluster.killLeader();
    assertNotEquals(killed, cluster.awaitLeaderOtherThan(killed));
    assertValue("killed", "before");
    put("killed", "after");
    cluster.start(killed);
    cluster.awaitHealthy();
    assertValue("killed", "after");
  }

  /** Deliberately leaves the node paused. The next test must still start with a healthy cluster. */
  @Test
  void pausedLeaderIsReplaced() {
    var frozen = cluster.leader();
    cluster.pause(frozen);
    cluster.awaitLeaderOtherThan(frozen);
    put("frozen", "after");
  }

  @Test
  void partitionedLeaderIsReplaced() {
    Privileged.require("network partitions", cluster.missingForPartitions());
    var cutOff = cluster.leader();
    try (var _ = cluster.partition(cutOff).fromAll()) {
      cluster.awaitLeaderOtherThan(cutOff);
      put("cut off", "after");
      assertThrows(
          IllegalStateException.class,
          () -> cluster.partition(cutOff).fromAll(),
          "only one partition may be active at a time");
    }
    cluster.awaitHealthy();
    assertValue("cut off", "after");
  }

  @Test
  void partitionBetweenFollowersDoesNotAffectTheLeader() {
    Privileged.require("network partitions", cluster.missingForPartitions());
    var leader = cluster.leader();
    var followers = cluster.followers();
    try (var _ = cluster.partition(followers.getFirst()).from(followers.getLast())) {
      put("apart", "1");
      assertEquals(leader, cluster.leader());
      // The partition must be healed even if the test is interrupted, for example by its timeout.
      Thread.currentThread().interrupt();
    }
    assertTrue(Thread.interrupted(), "the interrupt status must stay set");
  }

  @Test
  void transfersLeadershipToTheGivenNode() {
    var from = cluster.leader();
    assertNotEquals(from, cluster.stepDown());
    cluster.transferTo(from);
    assertEquals(from, cluster.leader());
  }

  @Test
  void wipedNodeRejoinsWithAllData() {
    put("wiped", "1");
    var wiped = cluster.followers().getFirst();
    cluster.wipe(wiped);
    cluster.awaitHealthy();
    assertValue("wiped", "1");
  }

  @Test
  void restartRequiresARunningNode() {
    put("restarted", "1");
    var restarted = cluster.followers().getFirst();
    cluster.restart(restarted);
    cluster.awaitHealthy();
    assertValue("restarted", "1");
    cluster.kill(restarted);
    var failure = assertThrows(RuntimeException.class, () -> cluster.restart(restarted));
    assertTrue(String.valueOf(failure.getMessage()).contains("not running"), failure::toString);
  }

  @Test
  @Tag(Tier.CONSENSUS)
  void rollingRestartRestartsTheLeaderLast() {
    put("rolling", "1");
    var formerLeader = cluster.leader();
    cluster.rollingRestart();
    assertNotEquals(formerLeader, cluster.leader());
    assertValue("rolling", "1");
  }

  @Test
  void drainedLeaderTransfersLeadershipAndCanRegainIt() {
    var drained = cluster.leader();
    cluster.drain(drained);
    cluster.awaitLeaderOtherThan(drained);
    put("drained", "1");
    cluster.undrain(drained);
    cluster.awaitHealthy();
    cluster.transferTo(drained);
    cluster.awaitHealthy();
    cluster.drain(drained);
    // A drained leader transfers leadership asynchronously. Wait for that transfer to finish, so
    // that it cannot undo the explicit transfer below.
    cluster.awaitLeaderOtherThan(drained);
    cluster.heal();
    cluster.transferTo(drained);
    assertEquals(drained, cluster.leader());
  }

  /**
   * The test kit must refuse to stall a disk that the node shares with the other nodes and the
   * test.
   */
  @Test
  void rejectsStallingASharedDisk() {
    var node = cluster.leader();
    var missing = cluster.missingForStalledDisk(node).orElseThrow();
    var failure = assertThrows(IllegalStateException.class, () -> cluster.stallDisk(node));
    assertEquals(missing, failure.getMessage());
    cluster.resumeDisk(node);
    put("not stalled", "1");
    cluster.awaitHealthy();
  }

  @Test
  void rejectsInvalidArgumentsWithAReason() {
    var failure = assertThrows(RuntimeException.class, () -> cluster.kill("n9"));
    assertTrue(String.valueOf(failure.getMessage()).contains("n1, n2, n3"), failure::toString);
    assertThrows(IllegalArgumentException.class, () -> cluster.partition("n1").from("n1"));
    assertEquals(List.of("n1", "n2", "n3"), cluster.nodes());
  }
}
