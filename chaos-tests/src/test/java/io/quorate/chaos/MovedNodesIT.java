package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.client.WriteConcern;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests nodes that restart with their data at a different address. */
@Tag(Tier.SERIAL)
class MovedNodesIT {
  /**
   * How long the nodes may take to discover each other's new addresses. This takes about 5 s on an
   * idle machine.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(50);

  @Test
  void nodesReconnectAfterOneOrAllAddressesChange(@TempDir Path directory) throws Exception {
    var before = builder(directory, NodePlacement.LOOPBACK).start();
    try {
      var moved = before.followers().getFirst();
      moved.terminate();
      // Only the moved node is reconfigured. The other nodes still know it by its old address.
      var after = builder(directory, number -> place(before.node(number), moved)).build();
      var returned = after.node(moved.name());
      try (after) {
        returned.start();
        awaitWriteAcknowledgedByAll(before, "one node has moved");
        before.leader().kill();
        // Electing a new leader requires the moved node's vote, so this proves that the node is
        // reachable at its new address.
        before.awaitWritable(TIMEOUT);
      }
    } catch (Exception | Error e) {
      ClusterBuilder.fail(before, e);
      throw e;
    }
    before.close();

    builder(directory, NodePlacement.LOOPBACK)
        .run(after -> awaitWriteAcknowledgedByAll(after, "all nodes have moved"));
  }

  private static ClusterBuilder builder(Path directory, NodePlacement site) {
    return Cluster.named("moved").preset("lan").in(directory).site(site);
  }

  private static NodePlacement.Location place(ClusterNode node, ClusterNode moved) {
    return node == moved
        ? NodePlacement.LOOPBACK.allocate(0)
        : new NodePlacement.Location("127.0.0.1", node.port(), List.of());
  }

  private static void awaitWriteAcknowledgedByAll(Cluster cluster, String description) {
    var startNanos = System.nanoTime();
    Await.until(
        "a write is acknowledged by all nodes after " + description,
        TIMEOUT,
        () -> {
          cluster
              .client()
              .kv()
              .withWriteConcern(WriteConcern.ALL)
              .withTimeout(Duration.ofMillis(500))
              .put("key", description);
          return true;
        },
        cluster::describe);
    TestLog.line(
        "%s: all nodes acknowledged after %d ms",
        description, (System.nanoTime() - startNanos) / 1_000_000);
  }
}
