package io.quorate.bench.sizing;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResourceUsage;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.bench.peers.QuoratePeer;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.json.Json;
import io.quorate.server.config.ReplicationMode;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Grows a three-node cluster to each number of keys, and measures its memory and disk use and the
 * time of restarts, a full sync, a backup and a restore. Only the third node is ever stopped.
 */
public final class SizingBench {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final QuoratePeer quorate;
  private final Cluster cluster;
  private final ClusterNode node;
  private final HttpClient http;

  /** Receives the name and value of each result as soon as it is known. */
  private final BiConsumer<String, Object> results;

  private SizingBench(QuoratePeer quorate, HttpClient http, BiConsumer<String, Object> results) {
    this.quorate = quorate;
    this.cluster = quorate.running();
    this.node = cluster.node(3);
    this.http = http;
    this.results = results;
  }

  private record Options(String command, List<Integer> keyCounts, @Nullable Path json) {
    static Options parse(List<String> arguments) {
      var keyCounts = List.of(1_000_000, 3_000_000, 10_000_000);
      Path json = null;
      for (var i = 0; i < arguments.size(); i += 2) {
        var value = i + 1 < arguments.size() ? arguments.get(i + 1) : "";
        switch (arguments.get(i)) {
          case "--keys" -> keyCounts = BenchArguments.keyCounts(value);
          case "--json" -> json = BenchArguments.json(value);
          default -> throw new IllegalArgumentException("unknown option: " + arguments.get(i));
        }
      }
      return new Options("bench/sizing " + String.join(" ", arguments), keyCounts, json);
    }
  }

  /** Runs the benchmark. The first argument is the data directory, and the others are options. */
  public static void main(String[] arguments) {
    var directory = Path.of(arguments[0]).toAbsolutePath();
    var rest = List.of(arguments).subList(1, arguments.length);
    var options = BenchArguments.orExit("bench/sizing", () -> Options.parse(rest));
    try {
      run(directory, options);
      System.exit(0);
    } catch (Exception | AssertionError e) {
      ProgressLog.line("the benchmark failed: %s; the logs are in %s", e, directory);
      System.exit(3);
    }
  }

  private static void run(Path directory, Options options) throws Exception {
    var document = ResultFile.header(options.command(), MachineInfo.of(directory));
    var sizes = new ArrayList<Json.Fields>();
    BiConsumer<String, Object> results =
        (name, value) -> {
          sizes.getLast().add(name, value);
          System.out.printf("%-24s %s%n", name, value);
          var file = options.json();
          if (file != null) ResultFile.write(file, document);
        };
    try (var quorate = new QuoratePeer(ReplicationMode.CONSENSUS);
        var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      quorate.start(directory.resolve("quorate"));
      var bench = new SizingBench(quorate, http, results);
      document
          .add("versions", Json.fields().add(quorate.name(), quorate.version()))
          .add(
              "memory_budget_mib",
              bench.metric(bench.node, "quorate_memory_budget_bytes") / ResourceUsage.MIB)
          .add("sizes", sizes);
      var loaded = 0;
      for (int keys : options.keyCounts()) {
        sizes.add(Json.fields());
        bench.measure(loaded, keys);
        loaded = keys;
      }
    }
  }

  private void measure(int loaded, int keys) throws Exception {
    results.accept("keys", keys);
    var began = System.nanoTime();
    quorate.load(loaded, keys);
    results.accept("load_ms", millisSince(began));
    results.accept("loaded_memory_mib", ResourceUsage.memoryMib(quorate.processes()));
    // The node has not flushed its latest writes yet, so it must replay them.
    var others = quorate.processes().stream().filter(each -> each.pid() != node.pid()).toList();
    node.kill();
    ResourceUsage.awaitIdle(others);
    start("after_kill");

    began = System.nanoTime();
    ProcessHandle.of(node.pid()).orElseThrow().destroy();
    var _ = node.awaitExit(TIMEOUT);
    results.accept("stop_ms", millisSince(began));
    results.accept("disk_mib", ResourceUsage.diskMib(node));
    start("after_stop");
    results.accept("restarted_memory_mib", ResourceUsage.memoryMib(node.pid()));
    results.accept(
        "header_table_mib", metric(node, "quorate_header_table_size_bytes") / ResourceUsage.MIB);

    node.kill();
    node.wipe();
    start("full_sync");
    results.accept(
        "snapshot_mib", metric(node, "quorate_snapshot_received_bytes_total") / ResourceUsage.MIB);
    measureBackupAndRestore();
  }

  /**
   * Starts the node, and measures the time until it is ready and has caught up, and until it has
   * loaded its header table if the keys fit. Then waits until the cluster is idle.
   */
  private void start(String name) throws IOException, InterruptedException {
    var fitsHeaderTable = hasCompleteHeaderTable(cluster.node(1));
    var committed = cluster.status(cluster.node(1)).raft().commitIndex();
    var began = System.nanoTime();
    node.start();
    await(
        "is ready",
        () ->
            get(node, "/readyz").statusCode() == 200
                && cluster.status(node).raft().appliedIndex() >= committed);
    results.accept(name + "_ready_ms", millisSince(began));
    if (fitsHeaderTable) {
      await("has loaded its header table", () -> hasCompleteHeaderTable(node));
      results.accept(name + "_header_table_ms", millisSince(began));
    }
    cluster.awaitAllServing(TIMEOUT);
    ResourceUsage.awaitIdle(quorate.processes());
  }

  private void await(String description, Await.Probe<Boolean> condition) {
    Await.until(
        node + " " + description,
        TIMEOUT,
        () -> {
          if (!node.isRunning())
            throw new AssertionError(node + " has exited: " + node.log().tail(20));
          // Frequent requests would take CPU time from the node.
          Thread.sleep(POLL_INTERVAL);
          return condition.call();
        },
        cluster::describe);
  }

  /** Creates a full backup without a rate limit, and restores it into one data directory. */
  private void measureBackupAndRestore() throws IOException {
    var repository = cluster.directory().resolve("backups");
    var restored = cluster.directory().resolve("restored");
    var endpoints = "--endpoints=" + cluster.leader().address();
    time(
        "backup_ms",
        "backup",
        "create",
        repository.toString(),
        "--max-rate=0",
        endpoints,
        "--timeout=30m");
    var config = "--config=" + node.config();
    time(
        "restore_ms",
        "backup",
        "restore",
        repository.toString(),
        config,
        "--set=node.data_dir=" + restored);
    DurableFiles.deleteTree(repository);
    DurableFiles.deleteTree(restored);
  }

  private void time(String name, String... command) {
    var began = System.nanoTime();
    var _ = new CliRunner(cluster.directory()).run(command).expect(0);
    results.accept(name, millisSince(began));
  }

  private boolean hasCompleteHeaderTable(ClusterNode source)
      throws IOException, InterruptedException {
    return metric(source, "quorate_header_table_complete") == 1;
  }

  private double metric(ClusterNode source, String name) throws IOException, InterruptedException {
    var line =
        get(source, "/metrics")
            .body()
            .lines()
            .filter(each -> each.startsWith(name + "{"))
            .findFirst()
            .orElseThrow(() -> new IOException(source + " has no metric " + name));
    return Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
  }

  private HttpResponse<String> get(ClusterNode source, String path)
      throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(cluster.security().uri(source, path));
    return http.send(
        request.timeout(Cluster.TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
  }

  private static long millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1_000_000;
  }
}
