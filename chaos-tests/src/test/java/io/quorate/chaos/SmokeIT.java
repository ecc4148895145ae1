package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takes one cluster of real processes through a failover, a full outage and a backup. */
@Tag(Tier.SMOKE)
class SmokeIT {
  private static final float[] VECTOR = {0, 1, 0};

  @Test
  void keysAndDocumentsSurviveCrashesAndCanBeBackedUp() throws Exception {
    Cluster.named("smoke")
        .run(cluster -> {
          var articles = cluster.client().collection("articles");
          articles.create(CollectionOptions.vectors(VECTOR.length, DistanceMetric.COSINE));
          articles.insert("a1", VECTOR, Map.of("lang", "en"));
          crashUnderLoad(cluster);
          assertEquals("a1", articles.search(VECTOR, 1).hits().getFirst().document().id());
          var repository = cluster.directory().resolve("backups").toString();
          var endpoints = "--endpoints=" + cluster.leader().address();
          InProcessCli.run("backup", "create", repository, endpoints, "--timeout=60s").expect(0);
          InProcessCli.run("backup", "verify", repository).expect(0);
        });
  }

  private static void crashUnderLoad(Cluster cluster) throws Exception {
    try (var load = BackgroundWriters.start(cluster.client(), 2).paced()) {
      load.awaitAcknowledged(50);
      cluster.leader().kill();
      load.awaitAcknowledged(50);
      cluster.nodes().forEach(ClusterNode::kill);
      cluster.nodes().forEach(ClusterNode::start);
      cluster.awaitAllServing();
      load.awaitAcknowledged(50);
      load.stop();
      load.verify(cluster);
    }
  }
}
