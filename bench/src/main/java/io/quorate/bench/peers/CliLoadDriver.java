package io.quorate.bench.peers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.CpuTimes;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.OperationType;
import io.quorate.bench.measurement.StandardLoad;
import io.quorate.harness.load.KeyDistribution;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Generates load with a build's own {@code quorate bench}, which starts once per round. */
final class CliLoadDriver implements LoadDriver {
  /** The unmeasured time at the start of a round, in which the command's JVM compiles its code. */
  private static final int WARM_UP_SECONDS = 5;

  private static final long SAMPLE_INTERVAL_MS = 100;

  private static final String PRELOADED = "--preloaded";

  private final QuorateCli cli;
  private final BenchmarkCase row;
  private final KeySet keys;

  /** Whether both builds can skip their scan of all keys, which also fills the page cache. */
  private final boolean preloaded;

  /** Creates a driver for a cluster that already contains the keys. */
  CliLoadDriver(QuorateCli cli, BenchmarkCase row, KeySet keys)
      throws IOException, InterruptedException {
    this.cli = cli;
    this.row = row;
    this.keys = keys;
    this.preloaded = QuorateCli.of("commit").run("bench", "put", "--help").contains(PRELOADED);
    if (hidesFirstKey()) cli.runWithRetries("kv", "delete", firstKey());
  }

  /**
   * An older command always scans the keys, but stops at the first missing one. Gets cannot use
   * this shortcut, because they would then load all keys again.
   */
  private boolean hidesFirstKey() {
    return !preloaded && row.work() == OperationType.PUT;
  }

  /** Loads the first {@code count} keys, which the command does before it runs gets. */
  static void load(QuorateCli cli, int count) throws IOException, InterruptedException {
    cli.run(
        "bench", "get", "--keys=" + count, "--keep", "--warm-up=0", "--seconds=1", "--timeout=60s");
  }

  @Override
  public BenchmarkRoundResult measure(
      int number, int seconds, List<ProcessHandle> nodes, List<ProcessHandle> waiting)
      throws IOException, InterruptedException {
    var process = cli.start(arguments(number, seconds));
    var samples = new TreeMap<Long, CpuTimes>();
    // The command prints its report as soon as the measurement ends.
    do {
      samples.put(System.nanoTime(), CpuTimes.now(nodes, waiting, process.toHandle()));
    } while (!process.waitFor(SAMPLE_INTERVAL_MS, TimeUnit.MILLISECONDS)
        && process.getInputStream().available() == 0);
    var report = new ObjectMapper().readTree(cli.output(process));
    var end = samples.lastEntry();
    var begin = samples.ceilingEntry(end.getKey() - TimeUnit.SECONDS.toNanos(seconds));
    return result(
        number, report, end.getValue().since(begin.getValue()), end.getKey() - begin.getKey());
  }

  private List<String> arguments(int number, int seconds) {
    var arguments = new ArrayList<>(List.of("bench"));
    arguments.addAll(
        switch (row.work()) {
          case PUT -> List.of("put");
          case GET -> List.of("get");
          case GET_LEASE -> List.of("get", "--consistency=lease");
          case GET_FOLLOWER -> List.of("get", "--preference=secondary");
          case GET_EVENTUAL -> List.of("get", "--consistency=eventual", "--preference=secondary");
        });
    arguments.addAll(List.of("--clients=" + row.callers(), "--connections=" + row.connections(1)));
    arguments.addAll(List.of("--keys=" + keys.count(), "--keep", "--seed=" + row.seed(number)));
    arguments.addAll(List.of("--warm-up=" + WARM_UP_SECONDS, "--seconds=" + seconds));
    arguments.add("--timeout=30s");
    if (preloaded) arguments.add(PRELOADED);
    if (keys.distribution() != KeyDistribution.UNIFORM) {
      arguments.add("--distribution=" + keys.distribution());
    }
    return arguments;
  }

  /** Combines the command's report with the CPU time that was used during {@code nanos}. */
  private static BenchmarkRoundResult result(
      int number, JsonNode report, CpuTimes cpu, long nanos) {
    var rate = report.required("ops_per_second").asDouble();
    var operations = rate * nanos / 1e9;
    return new BenchmarkRoundResult(
        number,
        report.required("seconds").asDouble(),
        rate,
        report.requiredAt("/latency_us/p50").asDouble(),
        report.requiredAt("/latency_us/p99").asDouble(),
        report.required("errors").asLong(),
        cpu.servers() / 1e3 / operations,
        cpu.client() / 1e3 / operations,
        (double) cpu.idleStore() / nanos,
        (double) cpu.rest() / nanos);
  }

  private String firstKey() {
    return new String(keys.space().key(0), StandardCharsets.UTF_8);
  }

  @Override
  public void close() throws IOException {
    if (!hidesFirstKey()) return;
    try {
      cli.runWithRetries("kv", "put", firstKey(), "x".repeat(StandardLoad.VALUE_BYTES));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
