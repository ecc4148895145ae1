package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.network.Connection;
import io.quorate.proto.v1.Consistency;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reads from a deposed leader that has not yet noticed its partition. Ratis' own read index returns
 * a stale value in this situation, because it confirms leadership only once for each commit index.
 */
class StaleReadIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void deposedLeaderServesNoStaleRead() {
    var cluster =
        clusters.start(
            Cluster.named("stale-read").inProcess().beforeStart(it -> delayElections(it, "n1")));
    var old = cluster.node("n1");
    if (cluster.leader() != old) cluster.client().admin().transferLeadership("n1", Cluster.TIMEOUT);
    cluster.client().kv().put("key", "old");
    await().until(() -> isolateAtAConfirmedCommitIndex(cluster, old));

    cluster.awaitOtherLeader(old);
    cluster.leader().direct().put("key", "new", Cluster.TIMEOUT);
    assertEquals("old", read(old, Consistency.EVENTUAL, Cluster.TIMEOUT));
    var pending =
        CompletableFuture.supplyAsync(
            () -> read(old, Consistency.LINEARIZABLE, Cluster.TIMEOUT), Thread::startVirtualThread);
    assertThrows(
        StatusRuntimeException.class,
        () -> read(old, Consistency.LINEARIZABLE, Duration.ofMillis(500)),
        "the deposed leader served a linearizable read");
    assertTrue(old.status().raft().leaderReady(), "inconclusive: n1 has noticed the partition");

    // The responses to the held requests must not confirm the former leader either.
    cluster.network().heal();
    assertEquals("new", pending.join());
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4, 5})
  void aFollowerAndTheLeaderServeReadsOnlyIfTheyAreAMajority(int voters) {
    var cluster =
        clusters.start(
            Cluster.named("two-of-" + voters)
                .nodes(voters)
                .inProcess()
                .beforeStart(
                    it -> Stream.of("n1", "n2").forEach(name -> delayElections(it, name))));
    var leader = cluster.node("n1");
    var follower = cluster.node("n2");
    if (cluster.leader() != leader) {
      cluster.client().admin().transferLeadership("n1", Cluster.TIMEOUT);
    }
    cluster.client().kv().put("key", "old");
    assertEquals("old", read(follower, Consistency.LINEARIZABLE, Cluster.TIMEOUT));
    for (var inside : List.of("n1", "n2")) {
      for (int outside = 3; outside <= voters; outside++) {
        cluster.network().link(inside, "n" + outside).hold();
        cluster.network().link("n" + outside, inside).hold();
      }
    }
    if (voters == 3) {
      // The leader can now ask no voter for its term.
      cluster.network().link("n1", "n2").block(Connection.PEER);
      assertEquals("old", read(follower, Consistency.LINEARIZABLE, Cluster.TIMEOUT));
    } else {
      assertThrows(
          StatusRuntimeException.class,
          () -> read(follower, Consistency.LINEARIZABLE, Duration.ofSeconds(1)),
          "a minority served a linearizable read");
    }
    assertTrue(leader.status().raft().leaderReady(), "inconclusive: n1 has noticed the partition");
    cluster.network().heal();
  }

  /** Keeps a node from campaigning during the test, and from stepping down without a majority. */
  private static void delayElections(Cluster cluster, String node) {
    cluster
        .node(node)
        .set("raft.election_timeout_min", "2m")
        .set("raft.election_timeout_max", "4m");
  }

  /**
   * Reads from the leader, and then holds all of its messages. Returns false if a background task
   * has committed an entry in the meantime, because even Ratis would confirm the new commit index.
   */
  private static boolean isolateAtAConfirmedCommitIndex(Cluster cluster, ClusterNode leader) {
    cluster.network().heal();
    var commitIndex = leader.status().raft().commitIndex();
    assertEquals("old", read(leader, Consistency.LINEARIZABLE, Cluster.TIMEOUT));
    for (var follower : List.of("n2", "n3")) {
      cluster.network().link(leader.name(), follower).hold();
      cluster.network().link(follower, leader.name()).hold();
    }
    return leader.status().raft().commitIndex() == commitIndex;
  }

  private static String read(ClusterNode node, Consistency consistency, Duration timeout) {
    return node.direct().get("key", consistency, timeout).value().orElseThrow();
  }
}
