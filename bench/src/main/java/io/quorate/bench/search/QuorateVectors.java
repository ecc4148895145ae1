package io.quorate.bench.search;

import io.quorate.bench.turns.Compilers;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Three nodes as servers are started: with both compilers. */
final class QuorateVectors implements Vectors {
  private static final int TOGETHER = 250;
  private static final int HEAP_MIB = 512;

  private final Cluster cluster;
  private final DocumentCollection documents;
  private final DocumentCollection inserted;

  QuorateVectors(Path folder, int dimension) {
    var flags = new ArrayList<>(Compilers.BOTH.flags());
    flags.addAll(List.of("-Xmx" + HEAP_MIB + "m", "--add-modules=jdk.incubator.vector"));
    this.cluster = Cluster.named("quorate").preset("lan").jvm(flags).in(folder).start();
    this.documents = cluster.client().collection("documents");
    this.inserted = cluster.client().collection("inserted");
    var options = CollectionOptions.vectors(dimension, DistanceMetric.COSINE);
    documents.create(options);
    inserted.create(options);
  }

  @Override
  public String name() {
    return "quorate";
  }

  @Override
  public void load(List<float[]> vectors) {
    for (var from = 0; from < vectors.size(); from += TOGETHER) {
      var some = new ArrayList<Document>();
      for (var i = from; i < Math.min(vectors.size(), from + TOGETHER); i++) {
        some.add(Document.of(Integer.toString(i), vectors.get(i), Map.of()));
      }
      documents.withTimeout(Duration.ofMinutes(1)).insert(some);
    }
  }

  @Override
  public List<Integer> nearest(float[] vector) {
    return documents.search(vector, Corpus.K).hits().stream()
        .map(hit -> Integer.valueOf(hit.document().id()))
        .toList();
  }

  @Override
  public void insert(int number, float[] vector) {
    inserted.insert(Integer.toString(number), vector, Map.of());
  }

  void put(String key, byte[] value) {
    var _ = cluster.client().kv().put(key, value);
  }

  /** Of the node that has most. Files that are mapped do not count: the kernel takes them back. */
  void printMemory() throws IOException {
    var most = 0L;
    for (var node : cluster.nodes()) {
      for (var line : Files.readAllLines(Path.of("/proc/" + node.pid() + "/status"))) {
        if (line.startsWith("RssAnon:")) {
          most = Math.max(most, Long.parseLong(line.replaceAll("\\D", "")) >> 10);
        }
      }
    }
    System.out.printf("quorate    %,d MiB of memory a node, with a heap of %d%n", most, HEAP_MIB);
  }

  /** Whether the nodes go on with their indexes after a stop, and after {@code kill -9}. */
  boolean keepsItsIndexes(Corpus corpus) throws Exception {
    inserted.drop();
    var afterStop = keepsItsIndexes(corpus, "a stop", ClusterNode::terminate);
    return keepsItsIndexes(corpus, "kill -9", ClusterNode::kill) && afterStop;
  }

  private boolean keepsItsIndexes(Corpus corpus, String after, Consumer<ClusterNode> end)
      throws Exception {
    cluster.nodes().forEach(end);
    var before = rebuilds();
    cluster.nodes().forEach(ClusterNode::start);
    cluster.awaitWritable(Duration.ofMinutes(5));
    var began = System.nanoTime();
    var patient = documents.withTimeout(Duration.ofMinutes(1));
    var first = patient.search(corpus.questions.getFirst(), Corpus.K);
    var firstMs = (System.nanoTime() - began) / 1_000_000;
    Await.until(
        "searches use an index",
        Duration.ofMinutes(30),
        () -> !patient.search(corpus.questions.getFirst(), Corpus.K).exact(),
        () -> "" + documents.describe());
    var indexMs = (System.nanoTime() - began) / 1_000_000;
    var isAnew = rebuilds() > before;
    System.out.printf(
        "quorate    after %s: %d hits %,d ms after the first key, by the index after %,d ms; %s%n",
        after, first.hits().size(), firstMs, indexMs, isAnew ? "it was made anew" : "it was kept");
    return first.hits().size() == Corpus.K && !isAnew && indexMs < Cluster.SOON.toMillis();
  }

  private long rebuilds() throws IOException {
    var count = 0L;
    for (var node : cluster.nodes()) {
      var log = Files.readAllLines(node.data().resolveSibling("node.log"));
      count += log.stream().filter(line -> line.contains("scanning all documents")).count();
    }
    return count;
  }

  @Override
  public List<ProcessHandle> processes() {
    return cluster.nodes().stream()
        .map(node -> ProcessHandle.of(node.pid()).orElseThrow())
        .toList();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
