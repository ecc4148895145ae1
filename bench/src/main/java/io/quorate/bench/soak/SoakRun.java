package io.quorate.bench.soak;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProductionCluster;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.client.CursorExpiredException;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReadPreference;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.PortAllocator;
import io.quorate.json.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the soak test on three nodes with TLS, a mirror and the archive.
 *
 * <p>The node {@code n1} is measured and never killed. It is the leader, which holds the most
 * state, and serves all reads except the mirror's. Before another member is killed, that member
 * becomes the leader, so that each of those kills causes a failover.
 */
public final class SoakRun {
  /** The time limit of each call, which must cover a failover and the restart of the mirror. */
  static final Duration CALL_TIMEOUT = Duration.ofSeconds(90);

  /** The limits, which are low enough to be reached during the warm-up. */
  private static final Map<String, String> SETTINGS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("memory.budget", "1GiB"),
              Map.entry("raft.log_retention_bytes", "32MiB"),
              Map.entry("mirror.log_retention_bytes", "16MiB"),
              Map.entry("change_log.bytes", "16MiB"),
              Map.entry("state.block_cache", "16MiB"),
              Map.entry("state.record_cache", "4MiB"),
              Map.entry("session.ttl", "2m"),
              Map.entry("audit.max_bytes", "64KiB"),
              Map.entry("backup.archive", "true"),
              Map.entry("backup.interval", "4m"),
              Map.entry("backup.retention", "2")));

  private static final List<String> VICTIMS = List.of("n2", "n3", "m1");
  private static final int SAMPLES_PER_MINUTE = 12;

  private record Options(String command, int minutes, int seed, @Nullable Path json) {
    static Options parse(List<String> arguments) {
      var minutes = 60;
      var seed = 1;
      Path json = null;
      for (var i = 0; i < arguments.size(); i += 2) {
        var name = arguments.get(i);
        var value = i + 1 < arguments.size() ? arguments.get(i + 1) : "";
        switch (name) {
          case "--minutes" -> minutes = BenchArguments.number(name, value, 8, 100_000);
          case "--seed" -> seed = BenchArguments.number(name, value, 0, Integer.MAX_VALUE);
          case "--json" -> json = BenchArguments.json(value);
          default -> throw new IllegalArgumentException("unknown option: " + name);
        }
      }
      return new Options("bench/soak " + String.join(" ", arguments), minutes, seed, json);
    }

    /** Returns the minutes between kills: ten, or fewer in a short run. */
    int killInterval() {
      return Math.clamp(minutes / 6, 2, 10);
    }
  }

  private final Options options;
  private final Cluster cluster;
  private final ClusterNode measured;
  private final Path repository;
  private final SplittableRandom random;
  private final Json.Fields document = Json.fields();
  private final Latencies latencies = new Latencies();
  private final Timeline timeline = new Timeline();
  private final Map<String, Long> operations = new TreeMap<>();
  private volatile boolean stopped;

  private SoakRun(Options options, Cluster cluster, Path repository) {
    this.options = options;
    this.cluster = cluster;
    this.measured = cluster.node("n1");
    this.repository = repository;
    this.random = new SplittableRandom(options.seed());
  }

  /** Runs the test. The first argument is the data directory, and the others are options. */
  public static void main(String[] arguments) {
    var directory = Path.of(arguments[0]).toAbsolutePath();
    var rest = List.of(arguments).subList(1, arguments.length);
    var options = BenchArguments.orExit("bench/soak", () -> Options.parse(rest));
    ProgressLog.line("INFO: Seed: %d", options.seed());
    try {
      var repository = Files.createDirectories(directory.resolve("backups"));
      var builder = ProductionCluster.in(directory.resolve("cluster")).tls();
      SETTINGS.forEach(builder::set);
      // Linux divides the CPU time between sessions, as it would between services. In one session,
      // the single thread of a starting node competes with every thread of the others.
      builder.site(
          _ ->
              new NodePlacement.Location(
                  "127.0.0.1", PortAllocator.block(), NodeProcess.detached()));
      builder
          .set("backup.repository", repository.toString())
          .mirror("m1", "n1")
          .run(cluster -> new SoakRun(options, cluster, repository).run());
    } catch (Exception | AssertionError e) {
      e.printStackTrace();
      ProgressLog.line("=== soak FAILED; the logs are in %s", directory);
      System.exit(1);
    }
    System.exit(0);
  }

  private void run() throws Exception {
    cluster.start("m1");
    lead(measured);
    document
        .addAll(ResultFile.header(options.command(), MachineInfo.of(repository)))
        .add("settings", SETTINGS)
        .add("operations", operations);
    var members = cluster.clientBuilder().readPreference(ReadPreference.PRIMARY);
    var mirror = cluster.security().clientBuilder().endpoints(cluster.node("m1").address());
    try (var client = members.timeout(CALL_TIMEOUT).build();
        var mirrorClient = mirror.timeout(CALL_TIMEOUT).build()) {
      var workloads = workloads(client, mirrorClient);
      workloads.forEach(SoakWorkload::load);
      run(workloads);
      workloads.forEach(SoakWorkload::verify);
    }
    new CliRunner(cluster.directory()).run("backup", "verify", repository.toString()).expect(0);
    ProgressLog.line("No acknowledged write was lost, and the latest backup is intact.");
    requireNoGrowth();
  }

  private List<SoakWorkload> workloads(QuorateClient client, QuorateClient mirror) {
    return List.of(
        new OverwriteWorkload(client.kv(), latencies, random.split()),
        new DocumentWorkload(client.collection("articles"), latencies, random.split()),
        new CollectionWorkload(client, 10, latencies, random.split()),
        new CollectionWorkload(client, 60, latencies, random.split()),
        new QueueWorkload(client.kv(), latencies),
        new ExpiryWorkload(client.kv(), latencies, random.split()),
        new ShortLivedClientWorkload(cluster, measured, latencies),
        new WatchWorkload(client.kv(), latencies),
        new LockWorkload(client, latencies),
        new MirrorWorkload(client.kv(), mirror.kv(), latencies));
  }

  private void run(List<SoakWorkload> workloads) throws Exception {
    var tasks = new ArrayList<Future<?>>();
    try (var threads = Executors.newCachedThreadPool()) {
      try {
        for (var workload : workloads) {
          var intervals = random.split();
          tasks.add(threads.submit(() -> repeat(workload, intervals)));
        }
        var sampler = new ResourceSampler(measured, repository);
        var began = System.nanoTime();
        var kills = 0;
        Future<?> kill = CompletableFuture.completedFuture(null);
        for (var sample = 1; sample <= options.minutes() * SAMPLES_PER_MINUTE; sample++) {
          sleepUntil(began + TimeUnit.MINUTES.toNanos(sample) / SAMPLES_PER_MINUTE);
          for (var task : tasks) if (task.isDone()) task.get();
          sampler.sample();
          // On a busy machine, the leader can change without a kill.
          if (kill.isDone()) lead(measured);
          if (sample % SAMPLES_PER_MINUTE != 0) continue;
          var minute = sample / SAMPLES_PER_MINUTE;
          record(minute, sampler.takeInterval());
          if (minute == options.minutes() / 4) requireLimitsReached();
          if (minute % options.killInterval() == 0 && minute < options.minutes()) {
            var victim = cluster.node(VICTIMS.get(kills++ % VICTIMS.size()));
            timeline.addKill();
            kill = threads.submit(() -> killAndRestart(victim));
            tasks.add(kill);
          }
        }
      } finally {
        stopped = true;
      }
    }
    for (var task : tasks) task.get();
  }

  /**
   * Performs a workload's steps at its rate, without making up for missed steps. The intervals are
   * random. With fixed ones, two workloads would collide in every step for minutes, and then not at
   * all, so that their latencies would depend on their phases.
   */
  private @Nullable Void repeat(SoakWorkload workload, SplittableRandom intervals)
      throws Exception {
    var period = workload.period().toNanos();
    while (!stopped) {
      var began = System.nanoTime();
      workload.step();
      sleepUntil(began + period / 2 + intervals.nextLong(period));
    }
    return null;
  }

  private void killAndRestart(ClusterNode victim) {
    if (cluster.nodes().contains(victim)) lead(victim);
    ProgressLog.line("killing %s", victim);
    victim.kill();
    if (cluster.nodes().contains(victim)) cluster.awaitOtherLeader(victim);
    lead(measured);
    var began = System.nanoTime();
    victim.start();
    cluster.awaitAllServing(CALL_TIMEOUT);
    cluster.awaitMirrorsServing();
    ProgressLog.line("%s serves again after %.0f s", victim, (System.nanoTime() - began) / 1e9);
  }

  private void lead(ClusterNode node) {
    if (cluster.leader() != node)
      cluster.client().admin().transferLeadership(node.name(), CALL_TIMEOUT);
  }

  private void record(int minute, Map<String, Double> values) {
    var summary = new StringBuilder();
    values.forEach((name, value) -> summary.append("; %s: %.0f".formatted(name, value)));
    var status = cluster.status(measured);
    ProgressLog.line(
        "minute %d: %s in term %d%s", minute, status.role(), status.raft().term(), summary);
    latencies
        .takeInterval()
        .forEach(
            (operation, histogram) -> {
              operations.merge(operation, histogram.getTotalCount(), Long::sum);
              values.put("p99 of " + operation + ", ms", histogram.getValueAtPercentile(99) / 1e3);
            });
    timeline.add(values);
    save();
  }

  /** Fails unless the Raft log and the change log have been trimmed. */
  private void requireLimitsReached() {
    if (cluster.status(measured).raft().logStartIndex() <= 1) {
      throw new AssertionError("the Raft log did not reach its limit during the warm-up");
    }
    try (var watch = cluster.client().kv().watchPrefix("").startAtRevision(1).open()) {
      var _ = watch.poll(CALL_TIMEOUT);
      throw new AssertionError("the change log did not reach its limit during the warm-up");
    } catch (CursorExpiredException expected) {
      ProgressLog.line("the Raft log and the change log have reached their limits");
    }
  }

  private void requireNoGrowth() {
    var growth = timeline.growth();
    System.out.printf("%-32s %10s %14s %7s%n", "Median", "Baseline", "Last quarter", "Ratio");
    for (var each : growth) {
      System.out.printf(
          "%-32s %10.1f %14.1f %7.2f%n", each.series(), each.baseline(), each.last(), each.ratio());
    }
    document.add(
        "medians",
        growth.stream()
            .map(
                each ->
                    Json.fields()
                        .add("series", each.series())
                        .add("baseline", each.baseline())
                        .add("last", each.last()))
            .toList());
    save();
    var grown =
        growth.stream().filter(each -> !each.passed()).map(Timeline.Growth::series).toList();
    if (!grown.isEmpty()) {
      throw new AssertionError("grew by a factor above " + Timeline.MAX_GROWTH + ": " + grown);
    }
  }

  private void save() {
    var file = options.json();
    if (file != null) ResultFile.write(file, document.addAll(timeline.json()));
  }

  private static void sleepUntil(long nanoTime) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(nanoTime - System.nanoTime());
  }
}
