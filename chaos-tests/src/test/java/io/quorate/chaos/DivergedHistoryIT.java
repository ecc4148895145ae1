package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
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

/** Two replicas are promoted by force without knowing of each other, and meet. */
@Tag(Tier.PRIMARY)
class DivergedHistoryIT {
  private static final String MET = "two histories";

  @Test
  void inEpochsOfTheSameNumberBothStopAndTheOperatorKeepsOne() throws Exception {
    meet(false);
  }

  @Test
  void whenOneIsAnEpochAheadBothStopAndTheOperatorKeepsTheOther() throws Exception {
    meet(true);
  }

  private static void meet(boolean ahead) throws Exception {
    Cluster.named("two-histories")
        .primary("async")
        .allowErrors(MET)
        .run(
            cluster -> {
              var kept = cluster.node(2);
              var givenUp = List.of(cluster.node(1), cluster.node(3));
              part(cluster);
              if (ahead) {
                promote(cluster.node(1), false);
              }
              kept.resume();
              for (var node : givenUp) {
                assertStopsAndNames(cluster, node, "n2");
              }
              assertStopsAndNames(cluster, kept, "n[13]");
              choose(cluster, kept, givenUp);
            });
  }

  /** Leaves n2 frozen as the primary of one history, and n3 as that of another, with n1. */
  private static void part(Cluster cluster) {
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
    former.start(); // a tail of an earlier epoch is no second history
    Await.until(
        "n1 follows n3",
        Cluster.SOON,
        () -> status(former).leader().equals("n3"),
        cluster::describe);
    put(cluster.node(3), "n3");
  }

  private static void assertStopsAndNames(Cluster cluster, ClusterNode node, String other) {
    var reason =
        Await.value(
            node + " halts",
            Cluster.SOON,
            () -> refusal(node).filter(why -> why.contains(MET)),
            cluster::describe);
    Report.line("%s: %s", node, reason);
    assertTrue(reason.matches("(?s).*\\b" + other + "\\b.*"), reason);
    assertThrows(
        StatusRuntimeException.class, () -> node.direct().put("k", "v", Duration.ofSeconds(1)));
  }

  private static Optional<String> refusal(ClusterNode node) {
    try {
      status(node);
      return Optional.empty();
    } catch (QuorateException refused) {
      return Optional.ofNullable(refused.getMessage());
    }
  }

  /** As docs/runbooks.md has it. */
  private static void choose(Cluster cluster, ClusterNode kept, List<ClusterNode> givenUp)
      throws IOException {
    for (var node : cluster.nodes()) {
      node.kill();
      Files.delete(node.data().resolve("HALTED"));
    }
    givenUp.forEach(ClusterNode::start);
    var saved =
        Await.value(
            "the history that is given up is exported",
            Cluster.SOON,
            () ->
                Optional.of(
                        InProcessCli.run(
                            "kv", "export", "--endpoints", givenUp.getLast().address()))
                    .filter(ended -> ended.code() == 0),
            cluster::describe);
    assertTrue(saved.out().contains("by/n3") && !saved.out().contains("by/n2"), saved::toString);
    givenUp.forEach(ClusterNode::kill);
    givenUp.forEach(ClusterNode::wipe);
    kept.start();
    promote(kept, true); // no replica is left to confirm its epoch
    cluster.metAnew().awaitWritable(Cluster.SOON);
    givenUp.forEach(node -> node.start("membership.allow_bootstrap=false"));
    cluster.awaitAllServing();
    assertEquals(kept, cluster.leader());
    assertEquals(Optional.of("n2"), cluster.client().kv().get("by/n2").valueString());
    assertEquals(Optional.empty(), cluster.client().kv().get("by/n3").valueString());
  }

  private static void promote(ClusterNode node, boolean acceptLoss) {
    try (var client = clientOf(node)) {
      var replication = client.replication().withTimeout(Cluster.SOON);
      Await.until(
          node + " can be promoted",
          Cluster.SOON,
          () -> !replication.planPromotion(node.name()).done(),
          () -> node.log().tail(10));
      assertEquals(node.name(), replication.promote(node.name(), acceptLoss).to());
    }
  }

  private static void put(ClusterNode node, String value) {
    try (var client = clientOf(node)) {
      client.kv().put("by/" + value, value);
    }
  }

  /** By a client of its own: one that has met the other side would not believe it. */
  private static NodeStatus status(ClusterNode node) {
    try (var client = clientOf(node)) {
      return client.admin().localStatus(node.address());
    }
  }

  private static QuorateClient clientOf(ClusterNode node) {
    return QuorateClient.builder().endpoints(node.address()).build();
  }
}
