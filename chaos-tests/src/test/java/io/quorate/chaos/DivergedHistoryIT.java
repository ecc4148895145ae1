package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a split brain. Two replicas are each forcibly promoted to primary while they cannot reach
 * each other, and are then reconnected.
 */
@Tag(Tier.PRIMARY)
class DivergedHistoryIT {
  private static final String DIVERGENCE_MESSAGE = "two diverged histories";

  @Test
  void bothSidesHaltInEqualEpochsAndTheOperatorKeepsOne() throws Exception {
    divergeAndReconnect(false);
  }

  @Test
  void bothSidesHaltInDifferentEpochsAndTheOperatorKeepsTheOlder() throws Exception {
    divergeAndReconnect(true);
  }

  private static void divergeAndReconnect(boolean ahead) throws Exception {
    Cluster.named("two-histories")
        .primary("async")
        .allowErrors(DIVERGENCE_MESSAGE)
        .run(cluster -> {
          var kept = cluster.node(2);
          var discarded = List.of(cluster.node(1), cluster.node(3));
          diverge(cluster);
          if (ahead) {
            promote(cluster.node(1), false);
          }
          kept.resume();
          for (var node : discarded) {
            assertHaltsAndNames(cluster, node, "n2");
          }
          assertHaltsAndNames(cluster, kept, "n[13]");
          keepOneHistory(cluster, kept, discarded);
        });
  }

  /**
   * Creates a split brain with two diverged histories. On one side, n2 is the primary and is
   * paused. On the other side, n3 is the primary and n1 is its replica.
   */
  private static void diverge(Cluster cluster) {
    var former = cluster.node(1);
    cluster.node(2).kill();
    cluster.node(3).kill();
    put(former, "n1");
    former.kill();
    cluster.node(2).start();
    promote(cluster.node(2), true);
    put(cluster.node(2), "n2");
    cluster.node(2).pause();
    cluster.node(3).start();
    promote(cluster.node(3), true);
    // n1 can rejoin as a replica of n3, because the write that only n1 has is from an older
    // epoch (an earlier primary's tenure).
    former.start();
    Await.until(
        "n1 follows n3",
        Cluster.TIMEOUT,
        () -> status(former).raft().leader().orElse("").equals("n3"),
        cluster::describe);
    put(cluster.node(3), "n3");
  }

  private static void assertHaltsAndNames(Cluster cluster, ClusterNode node, String other) {
    var reason =
        Await.value(
            node + " halts",
            Cluster.TIMEOUT,
            () -> statusError(node).filter(message -> message.contains(DIVERGENCE_MESSAGE)),
            cluster::describe);
    TestLog.line("%s: %s", node, reason);
    assertTrue(reason.matches("(?s).*\\b" + other + "\\b.*"), reason);
    assertThrows(
        StatusRuntimeException.class, () -> node.direct().put("k", "v", Duration.ofSeconds(1)));
  }

  private static Optional<String> statusError(ClusterNode node) {
    try {
      status(node);
      return Optional.empty();
    } catch (QuorateException e) {
      return Optional.ofNullable(e.getMessage());
    }
  }

  /**
   * Resolves the split brain by keeping the data of {@code kept} and discarding the data of the
   * other side, as described in docs/runbooks/data-loss.md.
   */
  private static void keepOneHistory(Cluster cluster, ClusterNode kept, List<ClusterNode> discarded)
      throws IOException {
    for (var node : cluster.nodes()) {
      node.kill();
      Files.delete(node.data().resolve("HALTED"));
    }
    discarded.forEach(ClusterNode::start);
    var saved =
        Await.value(
            "the history to be discarded is exported",
            Cluster.TIMEOUT,
            () ->
                Optional.of(
                        InProcessCli.run(
                            "kv", "export", "--endpoints", discarded.getLast().address()))
                    .filter(result -> result.code() == 0),
            cluster::describe);
    assertTrue(saved.out().contains("by/n3") && !saved.out().contains("by/n2"), saved::toString);
    discarded.forEach(ClusterNode::kill);
    discarded.forEach(ClusterNode::wipe);
    kept.start();
    // The promotion must be forced, because all replicas of this node have been wiped.
    promote(kept, true);
    cluster.recreateClient().awaitWritable(Cluster.TIMEOUT);
    discarded.forEach(node -> node.start("membership.allow_bootstrap=false"));
    cluster.awaitAllServing();
    assertEquals(kept, cluster.leader());
    assertEquals(Optional.of("n2"), cluster.client().kv().get("by/n2").valueString());
    assertEquals(Optional.empty(), cluster.client().kv().get("by/n3").valueString());
  }

  private static void promote(ClusterNode node, boolean acceptLoss) {
    try (var client = clientOf(node)) {
      var replication = client.replication().withTimeout(Cluster.TIMEOUT);
      Await.until(
          node + " can be promoted",
          Cluster.TIMEOUT,
          () -> !replication.planPromotion(node.name()).done(),
          () -> node.log().tail(10));
      assertEquals(
          node.name(),
          replication.promote(node.name(), acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT).to());
    }
  }

  private static void put(ClusterNode node, String value) {
    try (var client = clientOf(node)) {
      client.kv().put("by/" + value, value);
    }
  }

  /**
   * Returns the node's status. Uses a new client, because a client that has talked to the other
   * side of the split brain would reject this node's response.
   */
  private static NodeStatus status(ClusterNode node) {
    try (var client = clientOf(node)) {
      return client.admin().localStatus(node.address());
    }
  }

  private static QuorateClient clientOf(ClusterNode node) {
    return QuorateClient.builder().endpoints(node.address()).build();
  }
}
