package io.quorate.bench.search;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResourceUsage;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.chaos.Await;
import io.quorate.json.Json;
import java.nio.file.Path;
import java.time.Duration;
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

  /**
   * A search or insert to measure.
   *
   * @param key the prefix of its fields in the results
   */
  private record Load(String key, VectorStore store, ThroughputMeasurement.Task call) {}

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
    if (!options.judged.isEmpty()) return TextRankingBench.run(directory, options);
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
    document.addAll(ResultFile.header(options.command, machine));
    report("documents", data.size);
    report("dimension", data.dimension());
    report("nodes", options.nodes);
    report("cgroup", quorate.hasCgroups());
    quorate.start();
    var versions = Json.fields().add(quorate.name(), quorate.version());
    if (pgvector != null) versions.add(pgvector.name(), pgvector.version());
    report("versions", versions.asMap());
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
    ResourceUsage.awaitIdle(quorate.processes());
    report("indexed_anonymous_memory_mib", ResourceUsage.memoryMib(quorate.processes()));

    if (options.parts.contains("searches")) measureSearches();
    // Inserts come later, so that their indexing is not attributed to the searches.
    if (writes) {
      var loads = new ArrayList<Load>();
      loads.add(new Load("quorate", quorate, inserts(quorate)));
      if (pgvector != null) loads.add(new Load("peer", pgvector, inserts(pgvector)));
      var _ = measure("inserts", loads);
      keys.measureDuringInserts(inserts(quorate), data.dimension());
    }
    if (options.parts.contains("restart")) {
      quorate.dropInserted();
      restart("after_stop_", quorate::stop);
      restart("after_kill_", quorate::kill);
    }
    report("peak_anonymous_memory_mib", quorate.peakMemoryMib());
    quorate.stop();
    report("disk_mib", quorate.diskMib());
    return passed;
  }

  private void measureSearches() throws Exception {
    var details = Json.fields().add("quorate_default_recall", measureRecall(""));
    var loads = new ArrayList<Load>();
    loads.add(tunedSearches("quorate", quorate, details));
    loads.add(new Load("quorate_default", quorate, searches(quorate.withDefaults())));
    if (pgvector != null) {
      ProgressLog.line("pgvector: loading");
      pgvector.load(data);
      loads.add(tunedSearches("peer", pgvector, details));
    }
    measure("searches", loads).addAll(details);
    check("exact_searches_correct", quorate.areExactSearchesCorrect());
  }

  /** Returns searches with the smallest sufficient candidate list, and records its size. */
  private Load tunedSearches(String key, VectorStore store, Json.Fields details) throws Exception {
    var tuning = CandidateTuning.of(store, data);
    System.out.printf(
        "%s: recall@%d %.4f with %d candidates%n",
        store.name(), VectorDataSet.K, tuning.recall(), tuning.candidates());
    details.add(key + "_recall", tuning.recall()).add(key + "_candidates", tuning.candidates());
    check(key + "_reaches_target_recall", tuning.reachesTarget());
    return new Load(key, store, searches(store.withCandidates(tuning.candidates())));
  }

  private ThroughputMeasurement.Task searches(VectorDataSet.Finder finder) {
    return () -> finder.nearest(data.queries.get(next.incrementAndGet() % data.queries.size()));
  }

  /** Runs all queries one at a time, reports the results under a prefix, and returns the recall. */
  private double measureRecall(String prefix) throws Exception {
    var micros = LongStream.builder();
    var finder = quorate.withDefaults();
    var recall =
        data.recall(query -> {
          var began = System.nanoTime();
          var found = finder.nearest(query);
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

  private ThroughputMeasurement.Task inserts(VectorStore store) {
    return () -> {
      var number = next.incrementAndGet();
      store.insert(number, data.perturbed(number));
    };
  }

  /**
   * Measures the loads in alternating rounds, and returns their entry in the results. The first
   * load is Quorate's, and the last one is pgvector's if it takes part.
   */
  private Json.Fields measure(String label, List<Load> loads) throws Exception {
    var warmUp = ThroughputMeasurement.warmUp(quorate, options.warmUp, loads.getFirst().call());
    var result = Json.fields().add("operation", label).add("quorate_warm_up", warmUp.json());
    // One round is enough for the others: Quorate is warm, and pgvector is not JIT-compiled.
    for (var load : loads.subList(1, loads.size())) {
      var _ = round(load);
    }
    var rounds = loads.stream().map(_ -> new ArrayList<ThroughputMeasurement>()).toList();
    for (var number = 1; number <= options.rounds; number++) {
      ProgressLog.line("%s, round %d of %d", label, number, options.rounds);
      for (var i = 0; i < loads.size(); i++) rounds.get(i).add(round(loads.get(i)));
    }
    for (var i = 0; i < loads.size(); i++) {
      print(loads.get(i).key(), label, rounds.get(i));
      result.add(loads.get(i).key() + "_rounds", json(rounds.get(i)));
    }
    if (pgvector != null) {
      var ratio =
          perCpuSecond(rounds.getFirst()).median() / perCpuSecond(rounds.getLast()).median();
      System.out.printf("%-16s %-9s %.2f x%n", "ratio", label, ratio);
      result.add("peer", pgvector.name()).add("ratio", ratio);
    }
    operations.add(result);
    return result;
  }

  private ThroughputMeasurement round(Load load) throws Exception {
    return ThroughputMeasurement.of(load.store(), options.round, load.call());
  }

  private static List<Json.Fields> json(List<ThroughputMeasurement> rounds) {
    return rounds.stream().map(ThroughputMeasurement::json).toList();
  }

  private static void print(String key, String label, List<ThroughputMeasurement> rounds) {
    System.out.printf(
        "%-16s %-9s %s per server CPU second, %,.0f per second%n",
        key,
        label,
        perCpuSecond(rounds).text(),
        MedianAndRange.of(rounds, ThroughputMeasurement::perSecond).median());
  }

  private static MedianAndRange perCpuSecond(List<ThroughputMeasurement> rounds) {
    return MedianAndRange.of(rounds, ThroughputMeasurement::perCpuSecond);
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
