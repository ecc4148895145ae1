package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.ServerProgram;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.NodeStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Performs a rolling upgrade of three nodes from an earlier build to this build while clients
 * write: {@code chaos-tests/lab/upgrade COMMIT}. The leader is upgraded last. The test fails if an
 * acknowledged write is lost, the nodes' states diverge, or a removed member reappears.
 */
public final class RollingUpgradeRunner {
  private static final int WRITERS = 16;
  private static final int WRITES_PER_STEP = 500;

  private RollingUpgradeRunner() {}

  /** Runs the upgrade. The only argument is the path of the earlier build's jar. */
  public static void main(String[] arguments) throws Exception {
    Cluster.named("upgrade")
        .preset("lan")
        .laterNodes(1)
        .program(ServerProgram.of(Path.of(arguments[0])))
        .run(RollingUpgradeRunner::upgrade);
  }

  private static void upgrade(Cluster cluster) {
    var removed = cluster.node(4);
    removed.start();
    cluster.awaitAllServing();
    removed.kill();
    cluster.client().admin().forceRemoveNode(removed.name());
    var load = BackgroundWriters.start(cluster.client(), WRITERS);
    try (load) {
      load.awaitAcknowledged(WRITES_PER_STEP);
      var order = new ArrayList<ClusterNode>(cluster.followers());
      order.remove(removed);
      order.add(cluster.leader());
      for (var node : order) {
        node.terminate();
        node.setProgram(ServerProgram.RELEASED);
        node.start();
        cluster.awaitAllServing();
        load.awaitAcknowledged(WRITES_PER_STEP);
        TestLog.line("upgrade: %s runs this build; %s", node, load.ledger());
      }
    }
    var documents = cluster.client().collection("after-the-upgrade");
    documents.create(CollectionOptions.vectors(1, DistanceMetric.DOT));
    documents.insert("a", new float[] {1}, Map.of());
    if (documents.search(new float[] {1}, 1).hits().isEmpty()) {
      throw new AssertionError(
          "search did not find a document that was inserted after the upgrade");
    }
    load.verify(cluster);
    var members =
        cluster.client().admin().status().nodes().stream().map(NodeStatus::name).sorted().toList();
    if (!members.equals(List.of("n1", "n2", "n3"))) {
      throw new AssertionError(
          "expected members n1, n2, n3 after the upgrade, but found " + members);
    }
    TestLog.line(
        "upgrade: writes were unavailable for at most %d ms",
        load.longestGap().longest().toMillis());
  }
}
