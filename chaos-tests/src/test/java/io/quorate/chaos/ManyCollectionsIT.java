package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.harness.os.PortAllocator;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a node with production JVM options that has one collection for each of many tenants. */
@Timeout(1200)
class ManyCollectionsIT {
  private static final int DOCUMENTS = 10;
  private static final int LARGE_DOCUMENTS = 3_000;
  private static final CollectionOptions OPTIONS =
      CollectionOptions.vectors(2, DistanceMetric.EUCLIDEAN).withTextFields("body");

  /**
   * The size of a test.
   *
   * @param indexed how many of the collections have enough text for an index
   * @param maxOpen the number of open full-text indexes that the sizing guide allows
   */
  private record Scale(int collections, int indexed, String budget, int descriptors, int maxOpen) {}

  @Test
  @Tag(Tier.SERIAL)
  void servesMoreIndexesThanItKeepsOpen() throws Exception {
    run(new Scale(120, 40, "512MiB", 1_024, 20));
  }

  @Test
  @Tag(Tier.STORAGE)
  void servesMoreIndexesThanItHasFileDescriptors() throws Exception {
    run(new Scale(1_200, 1_200, "512MiB", 1_024, 20));
  }

  @Test
  @Tag(Tier.STORAGE)
  void servesTenThousandCollections() throws Exception {
    run(new Scale(10_000, 200, "1GiB", 4_096, 36));
  }

  private static void run(Scale scale) throws Exception {
    var prefix = List.of("prlimit", "--nofile=" + scale.descriptors);
    Cluster.named("collections-" + scale.collections)
        .nodes(1)
        .productionJvm()
        .set("memory.budget", scale.budget)
        .site(_ -> new NodePlacement.Location("127.0.0.1", PortAllocator.block(), prefix))
        .run(cluster -> {
          forEach(scale, i -> tenant(cluster, i).create(OPTIONS));
          for (int round = 0; round < DOCUMENTS; round++) {
            int id = round;
            forEach(
                scale,
                i -> tenant(cluster, i).upsert(document(id, i < scale.indexed ? 4_000 : 800)));
          }
          TestLog.line("wrote %d collections", scale.collections);
          searchAll(cluster, scale);
          indexesANewLargeCollection(tenant(cluster, 0));

          cluster.stop("n1");
          cluster.start("n1");
          TestLog.line("restarted");
          searchAll(cluster, scale);
          assertEquals(scale.collections, cluster.client().collections().size());
          assertFalse(cluster.node(1).log().contains("rebuilding the"));
        });
  }

  private static void indexesANewLargeCollection(DocumentCollection large) {
    large.drop();
    large.create(OPTIONS);
    large.upsertAll(IntStream.range(0, LARGE_DOCUMENTS).mapToObj(i -> document(i, 80)).toList());
    await()
        .atMost(Cluster.TIMEOUT)
        .until(
            () ->
                large.describe().orElseThrow().indexing().stream()
                    .filter(index -> index.documents() == LARGE_DOCUMENTS)
                    .count(),
            complete -> complete == 2);
    TestLog.line("indexed a new large collection");
  }

  private static void searchAll(Cluster cluster, Scale scale) throws Exception {
    forEach(
        scale,
        i -> {
          var tenant = tenant(cluster, i);
          int id = i % DOCUMENTS;
          for (var found :
              List.of(tenant.search("" + id, 1), tenant.search(new float[] {id, 0}, 1))) {
            assertEquals("d" + id, found.hits().getFirst().document().id());
          }
        });
    int open = openTextIndexes(cluster.node(1));
    TestLog.line("searched all collections; %d full-text indexes are open", open);
    // The descriptors are not listed atomically, so an index and its replacement may both count.
    assertTrue(open <= scale.maxOpen + 5, open + " full-text indexes are open");
  }

  private static int openTextIndexes(ClusterNode node) throws IOException {
    int count = 0;
    for (var file : Objects.requireNonNull(new File("/proc/" + node.pid() + "/fd").listFiles())) {
      if (file.getCanonicalPath().matches(".*/text/.*/write.lock")) count++;
    }
    return count;
  }

  private static DocumentCollection tenant(Cluster cluster, int number) {
    return cluster.client().collection("tenant" + number).withTimeout(Cluster.TIMEOUT);
  }

  private static Document document(int id, int characters) {
    var body = id + " some text".repeat(characters / 10);
    return Document.of("d" + id, new float[] {id, 0}, Map.of("body", body));
  }

  private static void forEach(Scale scale, IntConsumer action) throws Exception {
    var threads = Executors.newFixedThreadPool(16);
    try {
      var calls =
          IntStream.range(0, scale.collections)
              .mapToObj(i -> threads.submit(() -> action.accept(i)))
              .toList();
      for (var call : calls) call.get();
    } finally {
      threads.shutdownNow();
    }
  }
}
