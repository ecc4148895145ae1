package io.quorate.bench.search;

import io.quorate.bench.measurement.ProductionCluster;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResourceUsage;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.chaos.fault.MemoryCgroup;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.concurrent.BackgroundTask;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Runs a Quorate cluster with the production JVM options, and optionally with a memory limit.
 * Timeouts are long enough for millions of vectors on a machine that is busy with other work.
 */
final class QuorateVectorStore implements VectorStore {
  private static final String COLLECTION = "documents";
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration INDEX_TIMEOUT = Duration.ofHours(12);
  private static final int VECTORS_PER_REPORT = 50_000;
  private static final int EXACT_QUERIES = 5;

  /**
   * A node logs this message when it has merged an index and searched it for unreachable vectors.
   */
  private static final Pattern INDEX_COMPLETE = Pattern.compile("is complete, with (\\d+) entries");

  /** A node logs that an index is complete only if the index has grown by this many vectors. */
  private static final int MIN_LOGGED_GROWTH = 10_000;

  private final VectorDataSet data;
  private final List<MemoryCgroup> cgroups = new ArrayList<>();
  private final AtomicLong peakMib = new AtomicLong();
  private final Cluster cluster;
  private final DocumentCollection documents;
  private final DocumentCollection inserted;
  private final BackgroundTask sampler;

  /** Creates the cluster without starting it. */
  QuorateVectorStore(Path directory, SearchBenchOptions options, VectorDataSet data) {
    var builder = ProductionCluster.in(directory).nodes(options.nodes);
    if (options.memoryMib > 0) {
      builder.set("memory.budget", options.memoryMib + "MiB");
      MemoryCgroup.missing()
          .ifPresentOrElse(
              reason -> ProgressLog.warn("The page cache is not limited: %s", reason),
              () -> builder.site(_ -> inCgroup(options.memoryMib)));
    }
    this.data = data;
    this.cluster = builder.build();
    this.documents = cluster.client().collection(COLLECTION).withTimeout(REQUEST_TIMEOUT);
    this.inserted = cluster.client().collection("inserted").withTimeout(REQUEST_TIMEOUT);
    this.sampler =
        new BackgroundTask("memory-sampler", this::sampleMemory).every(Duration.ofMillis(100));
  }

  private NodePlacement.Location inCgroup(int memoryMib) {
    cgroups.add(new MemoryCgroup((long) memoryMib << 20));
    return new NodePlacement.Location(
        "127.0.0.1", PortAllocator.block(), cgroups.getLast().commandPrefix());
  }

  @Override
  public String name() {
    return "quorate";
  }

  @Override
  public String version() {
    return cluster.status(cluster.node(1)).version().orElseThrow();
  }

  /** Returns the disk use of the first node, which must be stopped. */
  Map<String, Double> diskMib() throws IOException {
    return ResourceUsage.diskMib(cluster.node(1));
  }

  boolean hasCgroups() {
    return !cgroups.isEmpty();
  }

  /** Starts all nodes, and blocks until a write succeeds. */
  void start() {
    cluster.nodes().forEach(ClusterNode::start);
    cluster.awaitWritable(TIMEOUT);
  }

  /** Shuts all nodes down cleanly. */
  void stop() {
    processes().forEach(ProcessHandle::destroy);
    cluster.nodes().forEach(node -> node.awaitExit(TIMEOUT));
  }

  void kill() {
    cluster.nodes().forEach(ClusterNode::kill);
  }

  /** Creates the collections and loads the data set, without waiting for the index. */
  void load() throws Exception {
    var vectors = CollectionOptions.vectors(data.dimension(), DistanceMetric.COSINE);
    var _ = retry(() -> documents.createIfAbsent(vectors));
    var _ = retry(() -> inserted.createIfAbsent(vectors));
    data.forEachBatch((first, batch) -> {
      if (first % VECTORS_PER_REPORT == 0) ProgressLog.line("quorate: loaded %,d vectors", first);
      var written = new ArrayList<Document>();
      for (var vector : batch) {
        written.add(Document.of(Integer.toString(first + written.size()), vector, Map.of()));
      }
      var _ = retry(() -> documents.upsertAll(written));
    });
  }

  /** Blocks until every node has indexed the data set. */
  void awaitIndexes() throws InterruptedException {
    ProgressLog.line("quorate: waiting for the index");
    var began = System.nanoTime();
    while (!isIndexed()) {
      if (System.nanoTime() - began > INDEX_TIMEOUT.toNanos()) {
        throw new AssertionError("the index was not complete after " + INDEX_TIMEOUT);
      }
      Thread.sleep(Duration.ofSeconds(1));
    }
  }

  private boolean isIndexed() {
    var indexing = retry(documents::describe).orElseThrow().indexing();
    return !indexing.isEmpty()
        && indexing.getFirst().documents() == data.size
        && (data.size < MIN_LOGGED_GROWTH
            || cluster.nodes().stream().allMatch(this::hasLoggedCompleteIndex));
  }

  private boolean hasLoggedCompleteIndex(ClusterNode node) {
    return node.log().lines().stream()
        .flatMap(line -> INDEX_COMPLETE.matcher(line).results())
        .anyMatch(match -> Integer.parseInt(match.group(1)) > data.size - MIN_LOGGED_GROWTH);
  }

  SearchResult search(float[] vector) {
    return retry(() -> documents.search(vector, VectorDataSet.K));
  }

  /** Returns a search that lets the node choose the number of candidates. */
  VectorDataSet.Finder withDefaults() {
    return finder(SearchOptions.nearest(VectorDataSet.K));
  }

  @Override
  public VectorDataSet.Finder withCandidates(int count) {
    return finder(SearchOptions.nearest(VectorDataSet.K).withCandidates(count));
  }

  private VectorDataSet.Finder finder(SearchOptions options) {
    return vector -> {
      var result = retry(() -> documents.search(vector, options));
      // A search that compared all vectors says nothing about the index.
      return result.exact() ? List.of() : numbers(result);
    };
  }

  private static List<Integer> numbers(SearchResult result) {
    return result.hits().stream().map(hit -> Integer.valueOf(hit.document().id())).toList();
  }

  /**
   * Returns whether exact searches find the true neighbors, with the same order and scores on every
   * node.
   */
  boolean areExactSearchesCorrect() throws Exception {
    var token = search(data.queries.getFirst()).header().token();
    var exact = SearchOptions.nearest(VectorDataSet.K).withExactSearch();
    var distinct = new HashSet<List<Map.Entry<String, Double>>>();
    for (var node : cluster.nodes()) {
      var builder = cluster.clientBuilder().endpoints(node.address()).discover(false);
      try (var client = builder.readPreference(ReadPreference.NEAREST).build()) {
        var local =
            client
                .collection(COLLECTION)
                .withConsistency(Consistency.atLeast(token))
                .withTimeout(TIMEOUT);
        var found = new ArrayList<Map.Entry<String, Double>>();
        VectorDataSet.Finder finder =
            query -> {
              var result = retry(() -> local.search(query, exact));
              if (!result.header().node().equals(node.name())) {
                throw new AssertionError(
                    result.header().node() + " served a search sent to " + node);
              }
              result.hits().forEach(hit -> found.add(Map.entry(hit.document().id(), hit.score())));
              return numbers(result);
            };
        if (data.recall(EXACT_QUERIES, finder) < 1) return false;
        distinct.add(found);
      }
    }
    return distinct.size() == 1;
  }

  @Override
  public void insert(int number, float[] vector) {
    inserted.insert(Integer.toString(number), vector, Map.of());
  }

  void dropInserted() {
    inserted.drop();
  }

  void put(String key, byte[] value) {
    var _ = cluster.client().kv().put(key, value);
  }

  /** Returns how often the nodes have built an index from the documents. */
  long indexBuilds() {
    return cluster.nodes().stream()
        .mapToLong(node -> node.log().count("scanning all documents"))
        .sum();
  }

  /**
   * Repeats an idempotent request until it succeeds.
   *
   * @throws AssertionError if a node has exited, or after {@link #TIMEOUT}
   */
  private <T> T retry(Supplier<T> request) {
    return Await.value(
        "a request succeeds",
        TIMEOUT,
        () -> {
          try {
            return Optional.of(request.get());
          } catch (QuorateException e) {
            requireRunning();
            ProgressLog.line("retrying: %s", e);
            Thread.sleep(e.retryAfter().orElse(Duration.ofSeconds(1)));
            throw e;
          }
        },
        cluster::describe);
  }

  private void requireRunning() {
    for (var node : cluster.nodes()) {
      if (!node.isRunning()) {
        throw new AssertionError(
            "%s has exited with status %d:%n%s"
                .formatted(node, node.awaitExit(TIMEOUT), node.log().tail(20)));
      }
    }
  }

  /** Returns the highest anonymous memory use of any node so far. */
  long peakMemoryMib() {
    return peakMib.get();
  }

  private void sampleMemory() {
    for (var node : cluster.nodes()) {
      try {
        peakMib.accumulateAndGet(ResourceUsage.memoryMib(node.pid()), Math::max);
      } catch (IOException | IllegalStateException e) {
        // The node is not running.
      }
    }
  }

  @Override
  public List<ProcessHandle> processes() {
    return cluster.nodes().stream()
        .map(node -> ProcessHandle.of(node.pid()).orElseThrow())
        .toList();
  }

  @Override
  public void close() {
    sampler.close();
    cluster.close();
    cgroups.forEach(MemoryCgroup::close);
  }
}
