package io.quorate.bench.search;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.chaos.Await;
import io.quorate.json.Json;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The vector search benchmark. It loads the same vectors into Quorate and pgvector, and measures
 * their searches and inserts alternately. Each result is printed and saved as soon as it is known.
 */
public final class VectorSearchBench {
  private static final double MIN_RECALL = 0.95;

  /** A search or insert to measure. Each invocation is passed a unique sequence number. */
  private interface Operation {
    void run(VectorStore store, int number) throws Exception;
  }

  private final SearchBenchOptions options;
  private final VectorDataSet data;
  private final QuorateVectorStore quorate;
  private final @Nullable PgvectorStore pgvector;
  private final AtomicInteger next = new AtomicInteger();
  private final List<Json.Fields> operations = new ArrayList<>();
  private final Json.Fields document = Json.fields().add("results", operations);
  private boolean passed = true;

  private VectorSearchBench(
      SearchBenchOptions options,
      VectorDataSet data,
      QuorateVectorStore quorate,
      @Nullable PgvectorStore pgvector) {
    this.options = options;
    this.data = data;
    this.quorate = quorate;
    this.pgvector = pgvector;
  }

  /**
   * Runs the benchmark. The first argument is the data directory, and the remaining arguments are
   * options.
   */
  public static void main(String[] arguments) {
    var directory = Path.of(arguments[0]).toAbsolutePath();
    var rest = List.of(arguments).subList(1, arguments.length);
    var options = BenchArguments.orExit("bench/search", () -> new SearchBenchOptions(rest));
    try {
      System.exit(run(directory, options) ? 0 : 1);
    } catch (Exception | AssertionError e) {
      ProgressLog.line("the benchmark failed: %s; the logs are in %s", e, directory);
      System.exit(3);
    }
  }

  /** Runs the selected parts, and returns whether all checks passed. */
  private static boolean run(Path directory, SearchBenchOptions options) throws Exception {
    var data =
        options.from == null
            ? VectorDataSet.mixture(options.documents, options.dimension)
            : VectorDataSet.read(options.from);
    try (var quorate = new QuorateVectorStore(directory.resolve("quorate"), options, data);
        var pgvector =
            options.pgvector
                ? new PgvectorStore(directory.resolve("pgvector"), data.dimension())
                : null) {
      return new VectorSearchBench(options, data, quorate, pgvector).run(MachineInfo.of(directory));
    }
  }

  private boolean run(MachineInfo machine) throws Exception {
    System.out.println(machine);
    document
        .add("command", options.command)
        .add("began", Instant.now().truncatedTo(ChronoUnit.SECONDS).toString())
        .add("machine", machine.json());
    report("documents", data.size);
    report("dimension", data.dimension());
    report("cgroup", quorate.hasCgroups());
    quorate.start();
    var writes = options.parts.contains("writes");
    var keys = new WriteLatencyCheck(quorate, options);
    if (writes) keys.measureBaseline();

    var began = System.nanoTime();
    var cpu = quorate.cpuNanos();
    quorate.load();
    report("loaded_after_ms", millisSince(began));
    if (writes) keys.measureWhile("building indexes", quorate::awaitIndexes);
    else quorate.awaitIndexes();
    report("indexed_after_ms", millisSince(began));
    report("load_and_index_cpu_ms", (quorate.cpuNanos() - cpu) / 1_000_000);
    quorate.awaitIdle();

    if (options.parts.contains("searches")) measureSearches();
    // Inserts come later, so that their indexing is not attributed to the searches.
    if (writes) {
      var _ = measure("inserts", this::insert);
      keys.measureDuringInserts(() -> insert(quorate, next.incrementAndGet()), data.dimension());
    }
    if (options.parts.contains("restart")) {
      quorate.dropInserted();
      restart("after_stop_", quorate::stop);
      restart("after_kill_", quorate::kill);
    }
    report("peak_anonymous_memory_mib", quorate.peakMemoryMib());
    return passed;
  }

  private void measureSearches() throws Exception {
    var recall = measureRecall("");
    var details = Json.fields().add("quorate_recall", recall);
    if (pgvector != null) {
      ProgressLog.line("pgvector: loading");
      pgvector.load(data);
      var tuning = pgvector.matchRecall(data, recall);
      System.out.printf(
          "pgvector: recall@%d %.3f with %d candidates%n",
          VectorDataSet.K, tuning.recall(), tuning.candidates());
      details.add("peer_recall", tuning.recall()).add("peer_candidates", tuning.candidates());
    }
    var queries = data.queries;
    measure("searches", (store, n) -> store.nearest(queries.get(n % queries.size())))
        .addAll(details);
    check("exact_searches_correct", quorate.areExactSearchesCorrect());
  }

  /** Runs all queries one at a time, reports the results under a prefix, and returns the recall. */
  private double measureRecall(String prefix) throws Exception {
    var micros = LongStream.builder();
    var recall =
        data.recall(
            query -> {
              var began = System.nanoTime();
              var found = quorate.nearest(query);
              micros.add((System.nanoTime() - began) / 1_000);
              return found;
            });
    var sorted = micros.build().sorted().toArray();
    report(prefix + "recall_at_10", recall);
    report(prefix + "search_p50_us", sorted[sorted.length / 2]);
    report(prefix + "search_p99_us", sorted[sorted.length * 99 / 100]);
    passed &= recall >= MIN_RECALL;
    return recall;
  }

  private void insert(VectorStore store, int number) throws Exception {
    store.insert(number, data.perturbed(number));
  }

  /** Measures an operation in alternating rounds, and returns its entry in the results. */
  private Json.Fields measure(String label, Operation operation) throws Exception {
    ProgressLog.line("%s, warm-up", label);
    var _ = round(quorate, options.warmUp, operation);
    if (pgvector != null) {
      // Only its client is JIT-compiled.
      var _ = round(pgvector, options.round, operation);
    }
    var quorateRounds = new ArrayList<ThroughputMeasurement>();
    var peerRounds = new ArrayList<ThroughputMeasurement>();
    for (var number = 1; number <= options.rounds; number++) {
      ProgressLog.line("%s, round %d of %d", label, number, options.rounds);
      quorateRounds.add(round(quorate, options.round, operation));
      if (pgvector != null) peerRounds.add(round(pgvector, options.round, operation));
    }
    print(quorate, label, quorateRounds);
    var result = Json.fields().add("operation", label).add("quorate_rounds", json(quorateRounds));
    if (pgvector != null) {
      print(pgvector, label, peerRounds);
      var ratio = perCpuSecond(quorateRounds) / perCpuSecond(peerRounds);
      System.out.printf("%-10s %-9s %.2f x%n", "ratio", label, ratio);
      result.add("peer", pgvector.name()).add("ratio", ratio).add("peer_rounds", json(peerRounds));
    }
    operations.add(result);
    return result;
  }

  private ThroughputMeasurement round(VectorStore store, Duration time, Operation operation)
      throws Exception {
    return ThroughputMeasurement.of(
        store, time, () -> operation.run(store, next.incrementAndGet()));
  }

  private static List<Json.Fields> json(List<ThroughputMeasurement> rounds) {
    return rounds.stream().map(ThroughputMeasurement::json).toList();
  }

  private static void print(VectorStore store, String label, List<ThroughputMeasurement> rounds) {
    System.out.printf(
        "%-10s %-9s %,8.0f per server CPU second, %,8.0f per second%n",
        store.name(),
        label,
        perCpuSecond(rounds),
        MedianAndRange.of(rounds, ThroughputMeasurement::perSecond).median());
  }

  private static double perCpuSecond(List<ThroughputMeasurement> rounds) {
    return MedianAndRange.of(rounds, ThroughputMeasurement::perCpuSecond).median();
  }

  /**
   * Restarts the nodes, which must reuse their indexes. The searches are timed from the first
   * write.
   */
  private void restart(String prefix, Runnable stop) throws Exception {
    stop.run();
    var builds = quorate.indexBuilds();
    var began = System.nanoTime();
    quorate.start();
    report(prefix + "first_write_ms", millisSince(began));
    began = System.nanoTime();
    var query = data.queries.getFirst();
    var _ = quorate.search(query);
    report(prefix + "first_search_ms", millisSince(began));
    Await.until(
        "searches use an index",
        Duration.ofMinutes(30),
        () -> !quorate.search(query).exact(),
        () -> prefix);
    report(prefix + "first_indexed_search_ms", millisSince(began));
    check(prefix + "index_reused", quorate.indexBuilds() == builds);
    var _ = measureRecall(prefix);
  }

  private void check(String name, boolean holds) {
    report(name, holds);
    passed &= holds;
  }

  private void report(String name, Object value) {
    document.add(name, value);
    System.out.printf("%-38s %s%n", name, value);
    if (options.json != null) ResultFile.write(options.json, document);
  }

  private static long millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1_000_000;
  }
}
