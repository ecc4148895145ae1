package io.quorate.bench.search;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.ReadPreference;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.json.Json;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/**
 * Loads a large vector collection into nodes with a memory budget, and measures indexing, searches,
 * memory use and the first search after a restart. Each result is printed as soon as it is known.
 */
public final class VectorScaleBench {
  private static final String COLLECTION = "documents";
  private static final double TARGET_RECALL = 0.95;
  private static final int CALLERS = 4;
  private static final int EXACT_QUERIES = 5;
  private static final int VECTORS_PER_REPORT = 50_000;
  private static final int POLLS_PER_REPORT = 30;
  private static final Duration INDEX_TIMEOUT = Duration.ofHours(12);

  /**
   * A node logs this message when it has merged an index and searched it for unreachable vectors.
   */
  private static final Pattern INDEX_COMPLETE = Pattern.compile("is complete, with (\\d+) entries");

  private final VectorScaleOptions options;
  private final StreamedDataSet data;
  private final MemoryLimitedCluster nodes;
  private final DocumentCollection documents;
  private final PrintStream output;
  private final Json.Fields results = Json.fields();

  private VectorScaleBench(
      VectorScaleOptions options, MemoryLimitedCluster nodes, PrintStream output) {
    this.options = options;
    this.data =
        new StreamedDataSet(options.seed, options.vectors, options.dimension, options.queries);
    this.nodes = nodes;
    this.documents =
        nodes.cluster().client().collection(COLLECTION).withTimeout(Duration.ofMinutes(2));
    this.output = output;
  }

  /**
   * Runs the benchmark. The first argument is the data directory, and the remaining arguments are
   * options.
   */
  public static void main(String[] arguments) {
    var directory = Path.of(arguments[0]).toAbsolutePath();
    var rest = List.of(arguments).subList(1, arguments.length);
    var options = BenchArguments.orExit("bench/vectors", () -> new VectorScaleOptions(rest));
    var output = ProgressLog.reserveStdout();
    int status;
    try (var nodes = new MemoryLimitedCluster(directory, options.nodes, options.memoryMib)) {
      status = new VectorScaleBench(options, nodes, output).run(MachineInfo.of(directory)) ? 0 : 1;
    } catch (Exception | AssertionError e) {
      ProgressLog.line("the benchmark failed: %s; the nodes' logs are in %s", e, directory);
      status = 3;
    }
    System.exit(status);
  }

  /** Runs all phases, and returns whether the targets are met. */
  private boolean run(MachineInfo machine)
      throws IOException, InterruptedException, ExecutionException {
    output.println(machine);
    results.add("machine", machine.json());
    report("vectors", options.vectors);
    report("dimension", options.dimension);
    report("queries", options.queries);
    report("seed", options.seed);
    report("nodes", options.nodes);
    report("memory_budget_mib", options.memoryMib);
    report("cgroup", nodes.hasCgroups());
    nodes.start();
    var began = System.nanoTime();
    load();
    report("loaded_after_ms", millisSince(began));
    awaitIndexes();
    report("indexed_after_ms", millisSince(began));
    report("load_and_index_cpu_ms", nodes.cpuTime().toMillis());
    var recall = measureRecall("");
    measureThroughput();
    var isExactCorrect = checkExactSearches();
    restart();
    var _ = measureRecall("after_restart_");
    report("peak_anonymous_memory_mib", nodes.peakMemoryMib());
    if (options.json != null) {
      Files.writeString(options.json, Json.text(results) + "\n");
    }
    return recall >= TARGET_RECALL && isExactCorrect;
  }

  private void report(String name, Object value) {
    results.add(name, value);
    output.printf("%-38s %s%n", name, value);
  }

  private void load() {
    var vectors = CollectionOptions.vectors(options.dimension, DistanceMetric.COSINE);
    var _ = nodes.retry(() -> documents.createIfAbsent(vectors));
    data.generate(
        (first, batch) -> {
          if (first % VECTORS_PER_REPORT == 0) {
            progress("loaded %,d vectors".formatted(first));
          }
          var written = new ArrayList<Document>();
          for (var vector : batch) {
            written.add(Document.of(Integer.toString(first + written.size()), vector, Map.of()));
          }
          var _ = nodes.retry(() -> documents.upsertAll(written));
        });
  }

  private void awaitIndexes() throws InterruptedException {
    var began = System.nanoTime();
    for (var polls = 0; millisSince(began) < INDEX_TIMEOUT.toMillis(); polls++) {
      var indexing = nodes.retry(documents::describe).orElseThrow().indexing();
      var indexed = indexing.isEmpty() ? 0 : indexing.getFirst().documents();
      if (indexed == options.vectors
          && nodes.cluster().nodes().stream().allMatch(this::isIndexComplete)) {
        return;
      }
      if (polls % POLLS_PER_REPORT == 0) {
        progress(
            indexed < options.vectors
                ? "indexed %,d vectors".formatted(indexed)
                : "waiting for merges and the search for unreachable vectors");
      }
      Thread.sleep(Duration.ofSeconds(1));
    }
    throw new AssertionError("the index was not complete after " + INDEX_TIMEOUT);
  }

  private boolean isIndexComplete(ClusterNode node) {
    return node.log().lines().stream()
        .flatMap(line -> INDEX_COMPLETE.matcher(line).results())
        .map(match -> Integer.valueOf(match.group(1)))
        .anyMatch(entries -> entries > options.vectors - VectorScaleOptions.MIN_VECTORS);
  }

  private void progress(String state) {
    ProgressLog.line(
        "%s; %,d s of server CPU time, peak memory %,d MiB",
        state, nodes.cpuTime().toSeconds(), nodes.peakMemoryMib());
  }

  private SearchResult search(int query) {
    return nodes.retry(() -> documents.search(data.queries.get(query), VectorDataSet.K));
  }

  /** Runs all queries one at a time, reports the results under a prefix, and returns the recall. */
  private double measureRecall(String prefix) {
    var micros = new long[options.queries];
    var hits = 0L;
    var unindexed = 0;
    for (var i = 0; i < micros.length; i++) {
      var began = System.nanoTime();
      var result = search(i);
      micros[i] = (System.nanoTime() - began) / 1_000;
      // A search that compares all vectors says nothing about the recall of the index.
      hits += result.exact() ? 0 : data.hits(i, result);
      unindexed += result.exact() ? 1 : 0;
    }
    Arrays.sort(micros);
    var recall = hits / (double) (VectorDataSet.K * micros.length);
    report(prefix + "recall_at_10", recall);
    report(prefix + "searches_without_index", unindexed);
    report(prefix + "search_p50_us", micros[micros.length / 2]);
    report(prefix + "search_p99_us", micros[micros.length * 99 / 100]);
    return recall;
  }

  /** Measures concurrent searches, after a warm-up of the same duration. */
  private void measureThroughput() throws InterruptedException, ExecutionException {
    var _ = searchConcurrently();
    var cpuBefore = nodes.cpuTime();
    var began = System.nanoTime();
    var searches = searchConcurrently();
    var cpuMillis = Math.max(1, nodes.cpuTime().minus(cpuBefore).toMillis());
    report("searches_per_second", 1_000L * searches / millisSince(began));
    report("searches_per_cpu_second", 1_000L * searches / cpuMillis);
  }

  private int searchConcurrently() throws InterruptedException, ExecutionException {
    var searches = new AtomicInteger();
    var began = System.nanoTime();
    Callable<Object> caller =
        Executors.callable(
            () -> {
              while (millisSince(began) < 1_000L * options.seconds) {
                var _ = search(searches.getAndIncrement() % options.queries);
              }
            });
    try (var threads = Executors.newFixedThreadPool(CALLERS)) {
      for (var finished : threads.invokeAll(Collections.nCopies(CALLERS, caller))) {
        finished.get();
      }
    }
    return searches.get();
  }

  /**
   * Returns whether exact searches find the true neighbors, with the same order and scores on every
   * node.
   */
  private boolean checkExactSearches() {
    var token = search(0).header().token();
    var distinct = new HashSet<List<Map.Entry<String, Double>>>();
    var queries = Math.min(EXACT_QUERIES, options.queries);
    var exact = SearchOptions.nearest(VectorDataSet.K).withExactSearch();
    var hits = 0L;
    for (var node : nodes.cluster().nodes()) {
      var builder = nodes.cluster().clientBuilder().endpoints(node.address()).discover(false);
      try (var client = builder.readPreference(ReadPreference.NEAREST).build()) {
        var local =
            client
                .collection(COLLECTION)
                .withConsistency(Consistency.atLeast(token))
                .withTimeout(MemoryLimitedCluster.TIMEOUT);
        var found = new ArrayList<Map.Entry<String, Double>>();
        for (var i = 0; i < queries; i++) {
          var query = data.queries.get(i);
          var result = nodes.retry(() -> local.search(query, exact));
          if (!result.header().node().equals(node.name())) {
            throw new AssertionError(result.header().node() + " served a search sent to " + node);
          }
          result.hits().forEach(hit -> found.add(Map.entry(hit.document().id(), hit.score())));
          hits += data.hits(i, result);
        }
        distinct.add(found);
      }
    }
    var recall = hits / (double) (VectorDataSet.K * queries * options.nodes);
    report("exact_recall_at_10", recall);
    report("exact_results_identical", distinct.size() == 1);
    return recall == 1 && distinct.size() == 1;
  }

  private void restart() {
    progress("restarting");
    nodes.stop();
    var began = System.nanoTime();
    nodes.start();
    report("restart_until_first_write_ms", millisSince(began));
    began = System.nanoTime();
    var first = search(0);
    report("first_search_ms", millisSince(began));
    report("first_search_used_index", !first.exact());
  }

  private static long millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1_000_000;
  }
}
