package io.quorate.bench.search;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProgressLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;

/**
 * The vector search benchmark. It compares the engine with plain Lucene and hnswlib, then loads the
 * same vectors into Quorate and ArcadeDB and measures their searches and inserts alternately.
 */
public final class VectorSearchBench {
  private static final double TARGET_RECALL = 0.98;

  /**
   * The target for Quorate's searches per second of server CPU time, as a multiple of ArcadeDB's.
   */
  private static final double TARGET_SEARCH_RATIO = 3;

  private static final double TARGET_INSERT_RATIO = 2;

  /** A search or insert to benchmark. Each invocation is passed a unique sequence number. */
  private interface Operation {
    void run(VectorStore store, int number) throws Exception;
  }

  private final Path directory;
  private final SearchBenchOptions options;
  private final VectorDataSet corpus;
  private final AtomicInteger next = new AtomicInteger();
  private boolean targetsMet = true;

  private VectorSearchBench(Path directory, SearchBenchOptions options) throws Exception {
    this.directory = directory;
    this.options = options;
    this.corpus =
        options.from == null
            ? VectorDataSet.mixture(options.documents, options.dimension)
            : VectorDataSet.read(options.from);
  }

  /**
   * Runs the benchmark. The first argument is the data directory, and the remaining arguments are
   * options.
   */
  public static void main(String[] arguments) {
    var rest = List.of(arguments).subList(1, arguments.length);
    var options = BenchArguments.orExit("bench/search", () -> new SearchBenchOptions(rest));
    try {
      System.exit(
          new VectorSearchBench(Path.of(arguments[0]).toAbsolutePath(), options).run() ? 0 : 1);
    } catch (Exception | AssertionError e) {
      ProgressLog.line("the benchmark failed: %s", e);
      System.exit(3);
    }
  }

  private boolean run() throws Exception {
    System.out.println(MachineInfo.of(directory));
    System.out.printf("%,d vectors of %d dimensions%n", corpus.vectors.size(), corpus.dimension());
    if (options.parts.contains("engine")) {
      targetsMet &= new EngineSearchBench(directory.resolve("engine"), corpus).run();
      HnswlibRunner.measure(corpus);
    }
    if (options.parts.contains("stores")) {
      try (var quorate = new QuorateVectorStore(directory.resolve("quorate"), corpus.dimension())) {
        var keys = new WriteLatencyCheck(quorate, options);
        keys.measureBaseline();
        ProgressLog.line("quorate: loading");
        quorate.load(corpus.vectors);
        targetsMet &=
            keys.meetsTargetWhile(
                "building indexes", () -> IndexBuildWaiter.await(quorate::cpuNanos));
        try (var arcade =
            new ArcadeDbVectorStore(directory.resolve("arcadedb"), corpus.dimension())) {
          compare(quorate, arcade);
        }
        targetsMet &=
            keys.meetsTargetDuringInserts(() -> insert(quorate, next.incrementAndGet()), corpus);
        quorate.printMemory();
        targetsMet &= quorate.reusesIndexes(corpus);
      }
    }
    return targetsMet;
  }

  private void compare(QuorateVectorStore quorate, ArcadeDbVectorStore arcade) throws Exception {
    var stores = List.of(quorate, arcade);
    ProgressLog.line("arcadedb: loading");
    arcade.load(corpus.vectors);

    var recall = corpus.recall(quorate::nearest);
    System.out.printf(
        "quorate    recall@%d %.3f, target %.2f%n", VectorDataSet.K, recall, TARGET_RECALL);
    targetsMet &= recall >= TARGET_RECALL;
    arcade.matchRecall(corpus, recall);
    IndexBuildWaiter.await(arcade::cpuNanos);

    // Measure searches before inserts, so that the CPU time for indexing the inserted vectors is
    // not attributed to the searches.
    var queries = corpus.queries;
    compare(
        stores,
        "searches",
        TARGET_SEARCH_RATIO,
        (store, n) -> store.nearest(queries.get(n % queries.size())));
    compare(stores, "inserts", TARGET_INSERT_RATIO, this::insert);
  }

  private void insert(VectorStore store, int number) throws Exception {
    store.insert(number, corpus.perturbed(number));
  }

  private void compare(List<VectorStore> stores, String label, double target, Operation operation)
      throws Exception {
    var results = List.<List<ThroughputMeasurement>>of(new ArrayList<>(), new ArrayList<>());
    for (var round = 0; round <= options.rounds; round++) {
      ProgressLog.line(
          "%s, %s", label, round == 0 ? "warm-up" : "round " + round + " of " + options.rounds);
      for (var i = 0; i < stores.size(); i++) {
        var store = stores.get(i);
        var time = round == 0 ? options.warmUp : options.round;
        var rate =
            ThroughputMeasurement.of(
                store, time, () -> operation.run(store, next.incrementAndGet()));
        if (round > 0) {
          results.get(i).add(rate);
        }
      }
    }
    for (var i = 0; i < stores.size(); i++) {
      System.out.printf(
          "%-10s %-9s %,8.0f per server CPU second, %,8.0f per second%n",
          stores.get(i).name(),
          label,
          median(results.get(i), ThroughputMeasurement::perCpuSecond),
          median(results.get(i), ThroughputMeasurement::perSecond));
    }
    var ratio =
        median(results.getFirst(), ThroughputMeasurement::perCpuSecond)
            / median(results.getLast(), ThroughputMeasurement::perCpuSecond);
    System.out.printf("%-10s %-9s %.2f x, target %.1f x%n", "ratio", label, ratio, target);
    targetsMet &= ratio >= target;
  }

  private static double median(
      List<ThroughputMeasurement> rounds, ToDoubleFunction<ThroughputMeasurement> metric) {
    return rounds.stream().mapToDouble(metric).sorted().toArray()[rounds.size() / 2];
  }
}
