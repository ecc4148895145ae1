package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.Site;
import io.quorate.client.WriteConcern;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes return with their data and another address. */
@Tag(Tier.CONSENSUS)
class MovedNodesIT {
  /** On a machine at rest it is 5 s. */
  private static final Duration BOUND = Duration.ofSeconds(50);

  @Test
  void areFoundByTheOthersOneByOneAndAllAtOnce(@TempDir Path folder) throws Exception {
    var before = builder(folder, Site.LOOPBACK).start();
    try {
      var moved = before.followers().getFirst();
      moved.terminate();
      // The others are not told: their configuration has the old address.
      var after = builder(folder, number -> place(before.node(number), moved)).build();
      var returned = after.node(moved.name());
      try (after) {
        returned.start();
        awaitAcknowledgementOfAll(before, "one has moved");
        before.leader().kill();
        before.awaitWritable(BOUND); // the next leader needs the one that moved
      }
    } catch (Exception | Error e) {
      ClusterBuilder.fail(before, e);
      throw e;
    }
    before.close();

    builder(folder, Site.LOOPBACK).run(after -> awaitAcknowledgementOfAll(after, "all have moved"));
  }

  private static ClusterBuilder builder(Path folder, Site site) {
    return Cluster.named("moved").preset("lan").in(folder).site(site);
  }

  private static Site.Place place(ClusterNode node, ClusterNode moved) {
    return node == moved
        ? Site.LOOPBACK.place(0)
        : new Site.Place("127.0.0.1", node.port(), List.of());
  }

  private static void awaitAcknowledgementOfAll(Cluster cluster, String what) {
    var begun = System.nanoTime();
    Await.until(
        "a write is acknowledged by all after " + what,
        BOUND,
        () -> {
          cluster
              .client()
              .kv()
              .withConcern(WriteConcern.ALL)
              .withTimeout(Duration.ofMillis(500))
              .put("key", what);
          return true;
        },
        cluster::describe);
    Report.line("%s: all acknowledge after %d ms", what, (System.nanoTime() - begun) / 1_000_000);
  }
}
