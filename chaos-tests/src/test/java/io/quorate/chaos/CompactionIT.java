package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.testing.TestSeed;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that deleted data leaves the disks of a member and a mirror long before they are full. */
class CompactionIT {
  private static final int KEYS = 40;
  private static final int VALUE_BYTES = 500_000;

  private static ClusterBuilder cluster(String name) {
    return Cluster.named(name).inProcess().nodes(1).mirror("m1", "n1");
  }

  @Test
  void deletingFreesSpaceWithoutFurtherWrites() throws Exception {
    cluster("reclaim")
        .set("state.flush_interval", "200ms")
        .run(cluster -> {
          put(cluster);
          awaitStateBytes(cluster, (KEYS - 1) * VALUE_BYTES, Long.MAX_VALUE);
          for (int i = KEYS / 10; i < KEYS; i++) {
            cluster.client().kv().delete("key" + i);
          }
          awaitStateBytes(cluster, 0, KEYS * VALUE_BYTES / 2);
        });
  }

  @Test
  void theCommandRemovesOverwrittenValues() throws Exception {
    cluster("compact")
        .run(cluster -> {
          put(cluster);
          for (int i = 0; i < KEYS; i++) {
            cluster.client().kv().put("key" + i, "small");
          }
          long index = cluster.leader().server().status().getAppliedIndex();
          Await.until(
              "the mirror has caught up, and is listed",
              Cluster.TIMEOUT,
              () ->
                  cluster.node("m1").server().status().getMirror().getAppliedIndex() >= index
                      && !cluster.client().admin().status().mirrors().isEmpty(),
              cluster::describe);
          String endpoint = cluster.leader().address();
          for (String node : List.of("n1", "m1")) {
            var disk =
                InProcessCli.run("--endpoints", endpoint, "node", "compact", node, "-o", "json")
                    .expect(0)
                    .json();
            assertTrue(disk.get("state_bytes").asLong() < 2 * VALUE_BYTES, disk::toString);
          }
          InProcessCli.run("--endpoints", endpoint, "node", "compact", "n9").expect(1);
        });
  }

  private static void put(Cluster cluster) {
    cluster.start("m1");
    var random = TestSeed.random("compaction");
    var value = new byte[VALUE_BYTES];
    for (int i = 0; i < KEYS; i++) {
      random.nextBytes(value);
      cluster.client().kv().put("key" + i, value);
    }
  }

  private static void awaitStateBytes(Cluster cluster, long min, long max) {
    Await.withBackoff(
        "both states have between " + min + " and " + max + " bytes",
        Cluster.TIMEOUT,
        () ->
            InProcessCli.run("--endpoints", cluster.leader().address(), "usage", "-o", "json")
                    .json()
                    .get("disks")
                    .valueStream()
                    .mapToLong(disk -> disk.get("state_bytes").asLong())
                    .filter(bytes -> min <= bytes && bytes <= max)
                    .count()
                == 2,
        cluster::describe);
  }
}
