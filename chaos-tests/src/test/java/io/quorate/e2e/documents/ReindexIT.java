package io.quorate.e2e.documents;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Maps;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.Pacer;
import io.quorate.cli.ExitCode;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.QuorateClient;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.testing.TestSeed;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Moves a collection to other models under load, while nodes, the command and the embedder fail.
 */
@Timeout(1800)
class ReindexIT {

  /** The models in the order of their use. The last one has another dimension. */
  private static final List<String> MODELS = List.of("a-16", "b-16", "c-24");

  @RegisterExtension final Clusters clusters = new Clusters();
  @AutoClose private final FakeEmbedder embedder = new FakeEmbedder();

  /** The text of each document, according to the acknowledged writes. */
  private final Map<String, String> expected = new ConcurrentHashMap<>();

  private final AtomicInteger writes = new AtomicInteger();
  private final Set<String> searchedModels = ConcurrentHashMap.newKeySet();
  private final List<Future<?>> load = new ArrayList<>();
  private final Pacer pacer = new Pacer();
  private volatile boolean running = true;
  private int documents;

  @Test
  void noWriteIsLostAndNoSearchMixesModels() throws Exception {
    move(Cluster.named("reindex").inProcess(), 4_000);
  }

  @Test
  @Tag(Tier.CONSENSUS)
  void movesAHundredThousandDocuments() throws Exception {
    move(Cluster.named("reindex-large"), 100_000);
  }

  @Test
  void aRestoreDuringTheCopyStartsAnotherComparison() throws Exception {
    Cluster cluster = clusters.start(Cluster.named("reindex-restore").inProcess());
    var environment = Map.of("QUORATE_ENDPOINTS", cluster.leader().address());
    String repository = cluster.directory().resolve("backups").toString();
    QuorateClient client = cluster.client();
    client.collection("a").create(embedder.options("a-4"));
    client.collection("b").create(embedder.options("b-4"));
    DocumentCollection source = client.collection("a").withServerEmbedding();
    source.insert(Document.of("kept").with("text", "kept"));
    InProcessCli.run(environment, "", "backup", "create", repository).expect(ExitCode.OK);
    source.insert(Document.of("lost").with("text", "lost"));

    var hold = embedder.hold("kept");
    var command =
        CompletableFuture.supplyAsync(
            () -> InProcessCli.run(environment, "", "collection", "reindex", "a", "b"),
            Thread::startVirtualThread);
    hold.arrived().join();
    InProcessCli.run(
            environment, "", "backup", "restore", repository, "--in-place", "--accept-loss")
        .expect(ExitCode.OK);
    hold.release();

    String output = command.get().expect(ExitCode.OK).out();
    assertTrue(output.startsWith("b has 1 document:"), output);
  }

  private void move(ClusterBuilder builder, int count) throws Exception {
    documents = count;

    Cluster cluster = clusters.start(builder);
    QuorateClient client = cluster.client();
    client.collection(MODELS.getFirst()).create(embedder.options(MODELS.getFirst()));
    client.setAlias("docs", MODELS.getFirst());
    DocumentCollection docs =
        client.collection("docs").withServerEmbedding().withTimeout(Cluster.TIMEOUT);
    for (int first = 0; first < documents; first += 200) {
      var batch =
          IntStream.range(first, first + 200)
              .mapToObj(i -> Document.of("d" + i).with("text", "t" + i))
              .toList();
      docs.insert(batch);
      batch.forEach(document -> expected.put(document.id(), String.valueOf(document.get("text"))));
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        load.add(threads.submit(() -> write(docs, TestSeed.random("writer"))));
        load.add(threads.submit(() -> search(docs)));
        for (String model : MODELS.subList(1, MODELS.size())) {
          reindex(cluster, model);
          int before = writes.get();
          until(() -> searchedModels.contains(model) && writes.get() > before + 20);
        }
      } finally {
        running = false;
      }
      for (Future<?> task : load) task.get();
    }
    var found = new HashMap<String, String>();
    try (var scan = docs.scan()) {
      for (Document document : scan) {
        String text = String.valueOf(document.get("text"));
        assertArrayEquals(
            FakeEmbedder.vector(MODELS.getLast(), text), document.vector(), document.id());
        found.put(document.id(), text);
      }
    }
    assertTrue(expected.equals(found), () -> Maps.difference(expected, found).toString());
  }

  private void reindex(Cluster cluster, String model) throws Exception {
    var cli =
        new CliRunner(
            cluster.directory(),
            Map.of(
                "QUORATE_ENDPOINTS",
                String.join(",", cluster.nodes().stream().map(ClusterNode::address).toList())));
    String[] command =
        "collection reindex docs %s --alias docs --model %1$s --dimension %d --resume -o json"
            .formatted(model, FakeEmbedder.dimension(model))
            .split(" ", -1);
    Path out = cluster.directory().resolve(model + ".out");
    Path err = cluster.directory().resolve(model + ".err");
    Process first = cli.start(out.toFile(), err.toFile(), command);
    cluster.onClose(first::destroyForcibly);
    until(() -> embedder.embedded(model) > documents / 5 || !first.isAlive());
    ClusterNode leader = cluster.leader();
    leader.kill();
    until(() -> embedder.embedded(model) > documents / 2 || !first.isAlive());
    embedder.failingModels.add(model);
    leader.start();
    // The node shares the cores with exact searches and indexing while it applies what it has
    // missed.
    cluster.awaitAllServing(Duration.ofMinutes(5));
    int failures = embedder.failures.get();
    until(() -> embedder.failures.get() > failures + 3 || !first.isAlive());
    embedder.failingModels.clear();
    int recovered = embedder.embedded(model);
    until(() -> embedder.embedded(model) > recovered + 10 || !first.isAlive());
    assertTrue(first.isAlive(), Files.readString(err));
    first.destroyForcibly().waitFor();

    int before = embedder.embedded(model);
    int writesBefore = writes.get();
    // This run switches the alias.
    var result = pacer.callAtFullSpeed(() -> cli.run(command).expect(ExitCode.OK));
    System.out.println(result.out() + result.err());
    int changed = 2 * writes.get() - writesBefore;
    assertTrue(
        result.json().get("written").asInt() < documents - before / 2 + changed,
        "the command did not resume");
  }

  /** Waits for a condition, and fails at once if the load has. */
  private void until(Supplier<Boolean> condition) throws Exception {
    await()
        .atMost(Duration.ofMinutes(10))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> load.stream().anyMatch(Future::isDone) || condition.get());
    for (Future<?> task : load) {
      if (task.isDone()) task.get();
    }
  }

  private void write(DocumentCollection docs, SplittableRandom random) {
    while (running) {
      String id = "d" + random.nextInt(documents + documents / 10);
      if (random.nextInt(3) == 0) {
        docs.delete(id);
        expected.remove(id);
      } else {
        String text = "w" + writes.get();
        docs.upsert(Document.of(id).with("text", text));
        expected.put(id, text);
      }
      writes.incrementAndGet();
      pacer.pace();
    }
  }

  /** Checks that the query and all hits of each search have the vectors of one model. */
  private void search(DocumentCollection docs) {
    for (int i = 0; running; i++) {
      String query = "t" + i;
      var hits = docs.searchSimilar(query, SearchOptions.nearest(5).withVectors()).hits();
      assertEquals(5, hits.size());
      searchedModels.add(
          MODELS.stream()
              .filter(model -> hits.stream().allMatch(hit -> isFrom(model, query, hit)))
              .findAny()
              .orElseThrow(() -> new AssertionError("mixed models: " + hits)));
      pacer.pace();
    }
  }

  private static boolean isFrom(String model, String query, SearchResult.Hit hit) {
    float[] stored = FakeEmbedder.vector(model, String.valueOf(hit.document().get("text")));
    float[] asked = FakeEmbedder.vector(model, query);
    double cosine = dot(stored, asked) / Math.sqrt(dot(stored, stored) * dot(asked, asked));
    return Arrays.equals(stored, hit.document().vector()) && Math.abs(cosine - hit.score()) < 1e-4;
  }

  private static double dot(float[] a, float[] b) {
    return IntStream.range(0, a.length).mapToDouble(i -> (double) a[i] * b[i]).sum();
  }
}
