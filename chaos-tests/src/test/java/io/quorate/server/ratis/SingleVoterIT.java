package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a single-node cluster starts and stops quickly, since test suites do both many times.
 */
class SingleVoterIT {
  private static final Duration RATIS_QUIET_PERIOD = Duration.ofSeconds(2);

  @RegisterExtension final Clusters clusters = new Clusters();
  private ClusterNode node;

  @BeforeEach
  void create() {
    node = clusters.create(Cluster.named("single-voter").inProcess().nodes(1)).node(1);
    node.set("membership.bootstrap_delay", "0s");
  }

  @Test
  void becomesLeaderWithoutWaitingForAnElectionTimeout() {
    node.start("raft.election_timeout_min=5m", "raft.election_timeout_max=10m");
    var group = RaftMember.of(node).group();
    await().until(() -> group.leadership().isLeader());
  }

  @Test
  void closesWithoutTheDefaultQuietPeriod() {
    // Try several times, because a single close can be slow on a busy machine.
    assertTrue(
        IntStream.range(0, 5).anyMatch(round -> timeToClose().compareTo(RATIS_QUIET_PERIOD) < 0),
        "the node always took at least " + RATIS_QUIET_PERIOD + " to close");
  }

  private Duration timeToClose() {
    node.start();
    node.awaitReady();
    long begin = System.nanoTime();
    node.terminate();
    return Duration.ofNanos(System.nanoTime() - begin);
  }
}
