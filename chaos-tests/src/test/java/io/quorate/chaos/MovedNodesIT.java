package io.quorate.chaos;

import static java.util.stream.Collectors.joining;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.WriteConcern;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests nodes that restart with their data at a different address. */
class MovedNodesIT {
  @Test
  void nodesReconnectAfterOneOrAllAddressesChange() throws Exception {
    Cluster.named("moved").inProcess().run(MovedNodesIT::moveOneAndThenAll);
  }

  private static void moveOneAndThenAll(Cluster cluster) {
    var leader = cluster.leader();
    var moved = cluster.followers().getFirst();
    moved.terminate();
    // Only the moved node is reconfigured. The other nodes still know it by its old address.
    startAtNewAddresses(cluster, List.of(moved));
    awaitWriteAcknowledgedByAll(cluster, "one node has moved");
    leader.kill();
    // Electing a new leader requires the moved node's vote, so this proves that the node is
    // reachable at its new address.
    cluster.awaitWritable(Cluster.TIMEOUT);

    cluster.checkRaftInvariants();
    cluster.nodes().forEach(ClusterNode::kill);
    startAtNewAddresses(cluster, cluster.nodes());
    awaitWriteAcknowledgedByAll(cluster.recreateClient(), "all nodes have moved");
  }

  private static void startAtNewAddresses(Cluster cluster, List<ClusterNode> nodes) {
    nodes.forEach(ClusterNode::move);
    var members =
        cluster.nodes().stream().map(it -> it.name() + "=" + it.address()).collect(joining(","));
    nodes.forEach(node -> node.start("members=" + members));
  }

  private static void awaitWriteAcknowledgedByAll(Cluster cluster, String description) {
    var startNanos = System.nanoTime();
    Await.until(
        "a write is acknowledged by all nodes after " + description,
        Cluster.TIMEOUT,
        () -> {
          cluster
              .client()
              .kv()
              .withWriteConcern(WriteConcern.ALL)
              .withTimeout(Duration.ofSeconds(2))
              .put("key", description);
          return true;
        },
        cluster::describe);
    TestLog.line(
        "%s: all nodes acknowledged after %d ms",
        description, (System.nanoTime() - startNanos) / 1_000_000);
  }
}
