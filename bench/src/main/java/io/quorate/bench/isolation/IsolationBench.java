package io.quorate.bench.isolation;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProductionCluster;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.VirtualNetwork;
import io.quorate.client.QuorateClient;
import io.quorate.harness.fault.NoisyNeighbor;
import io.quorate.harness.fault.NoisyNeighbor.Load;
import io.quorate.harness.fault.QuietNeighbor;
import io.quorate.json.Json;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Measures each {@link Load} next to a {@link QuietNeighbor}, and each read load alone. */
public final class IsolationBench {
  private static final int READERS = 32;
  private static final int WRITERS = 64;
  private static final int LINK_KILOBITS = 50_000;
  private static final List<Load> READS =
      List.of(Load.UNINDEXED_QUERIES, Load.EXACT_SEARCHES, Load.FULL_SCANS);

  private record Options(Duration time, Duration warmUp, int records, @Nullable Path json) {
    static Options parse(List<String> arguments) {
      var seconds = 60;
      var warmUp = 150;
      var records = 200_000;
      Path json = null;
      for (var i = 0; i < arguments.size(); i += 2) {
        var value = i + 1 < arguments.size() ? arguments.get(i + 1) : "";
        switch (arguments.get(i)) {
          case "--seconds" -> seconds = BenchArguments.seconds(value);
          case "--warm-up" -> warmUp = BenchArguments.warmUp(value);
          case "--records" -> records = BenchArguments.number("--records", value, 1, 10_000_000);
          case "--json" -> json = BenchArguments.json(value);
          default -> throw new IllegalArgumentException("unknown option: " + arguments.get(i));
        }
      }
      return new Options(Duration.ofSeconds(seconds), Duration.ofSeconds(warmUp), records, json);
    }
  }

  private final List<Json.Fields> rows = new ArrayList<>();

  private IsolationBench() {}

  /** Runs the benchmark. The first argument is the data directory, and the others are options. */
  public static void main(String[] arguments) {
    var directory = Path.of(arguments[0]).toAbsolutePath();
    var rest = List.of(arguments).subList(1, arguments.length);
    var options = BenchArguments.orExit("bench/isolation", () -> Options.parse(rest));
    var code = 3;
    try (var network = VirtualNetwork.create();
        var cluster = ProductionCluster.in(directory.resolve("quorate")).site(network).start()) {
      var header =
          ResultFile.header("bench/isolation " + String.join(" ", rest), MachineInfo.of(directory));
      var bench = new IsolationBench();
      var passed = bench.run(cluster, network, options);
      var json = options.json();
      if (json != null) {
        ResultFile.write(json, header.add("passed", passed).add("results", bench.rows));
      }
      code = passed ? 0 : 1;
    } catch (Exception | AssertionError e) {
      ProgressLog.line("the benchmark failed: %s; the logs are in %s", e, directory);
      code = 3;
    }
    System.exit(code);
  }

  /** Returns whether the quiet client had no error, and there was no election. */
  private boolean run(Cluster cluster, VirtualNetwork network, Options options)
      throws InterruptedException {
    try (var client = cluster.clientBuilder().timeout(Duration.ofSeconds(5)).build()) {
      var noisy = new NoisyNeighbor(cluster.client(), "noisy");
      noisy.createData(options.records);
      var quiet = new QuietNeighbor(client, "warm-up/");
      READS.forEach(load -> noisy.start(load, 1, Long.MAX_VALUE));
      Thread.sleep(options.warmUp);
      noisy.stop();
      var _ = quiet.stop();
      var passed = true;
      for (var load : READS) passed &= measureBoth(client, noisy, load, READERS, options.time);
      // These come late, so that the nodes have finished their vector indexes.
      for (var load : READS) {
        for (var callers : List.of(1, READERS)) {
          System.out.printf("%s alone%n", load);
          rows.add(measure(noisy, load, callers, options.time.dividedBy(4)));
        }
      }
      cluster.followers().forEach(node -> network.limitInbound(node, LINK_KILOBITS));
      return measureBoth(client, noisy, Load.LARGE_PUTS, WRITERS, options.time) && passed;
    }
  }

  private boolean measureBoth(
      QuorateClient client, NoisyNeighbor noisy, Load load, int callers, Duration time)
      throws InterruptedException {
    System.out.printf("%s next to the quiet client%n", load);
    var quiet = new QuietNeighbor(client, load + "/");
    var term = client.topology().term();
    var row = measure(noisy, load, callers, time);
    var result = quiet.stop();
    var elections = client.topology().term() - term;
    var latencies = Json.fields();
    for (var kind : result.micros().entrySet()) {
      var calls = kind.getValue().getTotalCount();
      var p50 = kind.getValue().getValueAtPercentile(50) / 1e3;
      var p99 = kind.getValue().getValueAtPercentile(99) / 1e3;
      System.out.printf(
          "  %-8s %5d calls, p50 %8.1f ms, p99 %8.1f ms%n", kind.getKey(), calls, p50, p99);
      latencies.add(
          kind.getKey(), Json.fields().add("calls", calls).add("p50_ms", p50).add("p99_ms", p99));
    }
    rows.add(
        row.add("quiet_client", latencies)
            .add("quiet_errors", result.errors().size())
            .add("elections", elections));
    System.out.printf("  %d elections, %d errors%n", elections, result.errors().size());
    result.errors().stream().limit(3).forEach(error -> System.out.println("    " + error));
    return elections == 0 && result.errors().isEmpty();
  }

  private static Json.Fields measure(NoisyNeighbor noisy, Load load, int callers, Duration time)
      throws InterruptedException {
    var completed = noisy.completed();
    var failed = noisy.failed();
    var start = System.nanoTime();
    noisy.start(load, callers, Long.MAX_VALUE);
    Thread.sleep(time);
    noisy.stop();
    var rate = (noisy.completed() - completed) * 1e9 / (System.nanoTime() - start);
    var failures = noisy.failed() - failed;
    System.out.printf("  %d callers: %.2f requests/s, %d failed%n", callers, rate, failures);
    return Json.fields()
        .add("load", load.name())
        .add("callers", callers)
        .add("requests_per_second", rate)
        .add("failed", failures);
  }
}
