package io.quorate.e2e.clients;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.PythonEnvironment;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.harness.os.Shell;
import io.quorate.testing.TestScale;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills the leader during bulk calls of the Python clients, with {@code kill_leader.py}. */
class PythonBulkIT {
  private static final Path CLIENT = Path.of("..", "integrations", "python").toAbsolutePath();

  private static final int DIMENSION = 8;

  /** The script writes ID 0 again after this many other documents. */
  private static final int REPEAT_INTERVAL = 3000;

  private static final int REPEATS = TestScale.of(2, 30);
  private static final int ROWS = REPEATS * REPEAT_INTERVAL;
  private static final List<String> IDS =
      IntStream.range(0, ROWS).mapToObj(Integer::toString).toList();

  @Test
  void anUpsertLosesAndDuplicatesNothing() throws Exception {
    Cluster.named("python-bulk")
        .run(cluster -> {
          var collection = cluster.client().collection("bulk").withTimeout(Cluster.TIMEOUT);
          collection.create(CollectionOptions.vectors(DIMENSION, DistanceMetric.EUCLIDEAN));

          assertEquals(ROWS + REPEATS, runAndKillLeader(cluster, "upsert"));
          var documents = collection.getAll(IDS).documents();
          assertEquals(ROWS, documents.size());
          for (var document : documents) {
            int id = Integer.parseInt(document.id());
            long position = id == 0 ? ROWS + REPEATS - 1 : id + id / REPEAT_INTERVAL;
            var vector = new float[DIMENSION];
            Arrays.fill(vector, (float) position);
            assertEquals(id == 0 ? 1 + REPEATS : 1, document.version(), "writes of " + id);
            assertEquals(position, document.get("position"));
            assertArrayEquals(vector, document.vector());
          }
        });
  }

  @Test
  @Tag(Tier.CONSENSUS)
  void aDeleteLosesAndDuplicatesNothing() throws Exception {
    Cluster.named("python-bulk-delete")
        .run(cluster -> {
          var collection = cluster.client().collection("bulk");
          collection.create(CollectionOptions.documents());
          collection.upsertAll(IDS.stream().map(Document::of).toList());

          // A batch that was applied twice would have found nothing to delete the second time.
          assertEquals(ROWS, runAndKillLeader(cluster, "delete"));
          assertEquals(0, collection.getAll(IDS).documents().size());
        });
  }

  /** Returns the result of the bulk call, once the leader that it killed has exited. */
  private static int runAndKillLeader(Cluster cluster, String operation) {
    var leader = cluster.leader();
    var result =
        Shell.run(
            "env",
            "PYTHONPATH=" + CLIENT.resolve("src"),
            PythonEnvironment.CURRENT.python().toString(),
            "-B",
            CLIENT.resolve("tests/kill_leader.py").toString(),
            operation,
            Integer.toString(ROWS),
            Long.toString(leader.pid()),
            Stream.concat(Stream.of(leader), cluster.followers().stream())
                .map(ClusterNode::http)
                .collect(joining(",")));
    leader.awaitExit(Cluster.TIMEOUT);
    return Integer.parseInt(result);
  }
}
