package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.ServerProgram;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Kv;
import io.quorate.client.NodeStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Performs a rolling upgrade of three nodes from an earlier build to this build while clients
 * write: {@code chaos-tests/lab/upgrade COMMIT}. The leader is upgraded last. The test fails if an
 * acknowledged write is lost, the nodes' digests differ after any step, or a removed member
 * reappears.
 */
public final class RollingUpgradeRunner {
  private static final int WRITERS = 16;
  private static final int WRITES_PER_STEP = 500;
  private static final int REWRITTEN_KEYS = 60;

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
    var order = new ArrayList<ClusterNode>(cluster.followers());
    order.remove(removed);
    order.add(cluster.leader());
    rewriteKeys(cluster.client().kv(), 0);
    var loads = new ArrayList<BackgroundWriters>();
    for (var node : order) {
      loads.add(upgradeUnderLoad(cluster, node));
      rewriteKeys(cluster.client().kv(), loads.size());
      cluster.awaitEqualDigests();
    }
    var documents = cluster.client().collection("after-the-upgrade");
    documents.create(CollectionOptions.vectors(1, DistanceMetric.DOT));
    documents.insert("a", new float[] {1}, Map.of());
    if (documents.search(new float[] {1}, 1).hits().isEmpty()) {
      throw new AssertionError(
          "search did not find a document that was inserted after the upgrade");
    }
    loads.forEach(load -> load.verify(cluster));
    var members =
        cluster.client().admin().status().nodes().stream().map(NodeStatus::name).sorted().toList();
    if (!members.equals(List.of("n1", "n2", "n3"))) {
      throw new AssertionError(
          "expected members n1, n2, n3 after the upgrade, but found " + members);
    }
  }

  /** Restarts a node with this build while clients write, and returns the stopped writers. */
  private static BackgroundWriters upgradeUnderLoad(Cluster cluster, ClusterNode node) {
    var load = BackgroundWriters.start(cluster.client(), WRITERS);
    try (load) {
      load.awaitAcknowledged(WRITES_PER_STEP);
      node.terminate();
      node.setProgram(ServerProgram.RELEASED);
      node.start();
      cluster.awaitAllServing();
      load.awaitAcknowledged(WRITES_PER_STEP);
    }
    TestLog.line(
        "upgrade: %s runs this build; %s; writes were unavailable for at most %d ms",
        node, load.ledger(), load.longestGap().longest().toMillis());
    return load;
  }

  /** Overwrites, deletes and recreates keys, so that results depend on an earlier build's data. */
  private static void rewriteKeys(Kv kv, int step) {
    for (var i = 0; i < REWRITTEN_KEYS; i++) {
      if ((i + step) % 3 == 0) {
        kv.delete("rewritten/" + i);
      } else {
        kv.put("rewritten/" + i, "step " + step);
      }
    }
  }
}
