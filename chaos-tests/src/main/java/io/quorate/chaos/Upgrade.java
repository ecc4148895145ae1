package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.ServerProgram;
import io.quorate.chaos.load.Load;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.NodeStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Three nodes of an earlier build become nodes of this one, one after the other and the leader
 * last, while clients write: {@code chaos-tests/lab/upgrade COMMIT}. Fails when a write that was
 * acknowledged is missing, the states differ, or a member that was removed is back.
 */
public final class Upgrade {
  private static final int WRITERS = 16;
  private static final int WRITES_BETWEEN = 500;

  private Upgrade() {}

  /** Takes the jar of the earlier build. */
  public static void main(String[] arguments) throws Exception {
    Cluster.named("upgrade")
        .preset("lan")
        .laterNodes(1)
        .program(ServerProgram.of(Path.of(arguments[0])))
        .run(Upgrade::one);
  }

  private static void one(Cluster cluster) {
    var removed = cluster.node(4);
    removed.start();
    cluster.awaitAllServing();
    removed.kill();
    cluster.client().admin().removeNode(removed.name(), true);
    var load = Load.start(cluster.client(), WRITERS);
    try (load) {
      load.awaitAcknowledged(WRITES_BETWEEN);
      var order = new ArrayList<ClusterNode>(cluster.followers());
      order.remove(removed);
      order.add(cluster.leader());
      for (var node : order) {
        node.terminate();
        node.runs(ServerProgram.RELEASED);
        node.start();
        cluster.awaitAllServing();
        load.awaitAcknowledged(WRITES_BETWEEN);
        Report.line("upgrade: %s runs this build; %s", node, load.ledger());
      }
    }
    var documents = cluster.client().collection("after-the-upgrade");
    documents.create(CollectionOptions.vectors(1, DistanceMetric.DOT));
    documents.insert("a", new float[] {1}, Map.of());
    if (documents.search(new float[] {1}, 1).hits().isEmpty()) {
      throw new AssertionError("a document is not found after the upgrade");
    }
    load.verify(cluster);
    var members =
        cluster.client().admin().status().nodes().stream().map(NodeStatus::id).sorted().toList();
    if (!members.equals(List.of("n1", "n2", "n3"))) {
      throw new AssertionError("the members after the upgrade are " + members);
    }
    Report.line("upgrade: longest time without a write %d ms", load.silence().longest().toMillis());
  }
}
