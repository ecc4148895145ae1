package io.quorate.bench.soak;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.CpuTimes;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProductionCluster;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.bench.measurement.WarmUp;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.client.CursorExpiredException;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReadPreference;
import io.quorate.client.TlsOptions;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.PortAllocator;
import io.quorate.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the soak test on three nodes with TLS, a mirror and the archive.
 *
 * <p>The node {@code n1} is measured and never killed. It is the leader, which holds the most
 * state, and serves all reads except the mirror's. Before another member is killed, that member
 * becomes the leader, so that each of those kills causes a failover.
 */
public final class SoakRun {
  /** The timeout of each call. It exceeds the limit on a step, so that a pause is measured. */
  static final Duration CALL_TIMEOUT = Duration.ofSeconds(90);

  /** The longest time that a step of any workload may take after the warm-up, including faults. */
  private static final Duration MAX_STEP_TIME = Duration.ofSeconds(10);

  /** The limits, which are low enough to be reached during the warm-up. */
  private static final Map<String, String> SETTINGS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("etcd.enabled", "true"),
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

  /** The shares of the sustained rate that the test requests, and that each quarter must reach. */
  private static final double REQUESTED_SHARE = 0.35;

  private static final double MIN_SHARE = 0.25;

  /** The CPU use that counts as saturation on the smallest machine, which has two cores. */
  private static final double MIN_BUSY_CORES = 1.6;

  /** The user that sends heavy queries, which the nodes treat as a separate client. */
  private static final String ANALYST = "analyst";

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
  private final Checks checks = new Checks();
  private final List<Future<?>> tasks = new ArrayList<>();
  private final Faults faults;
  private final Map<String, Double> longestWarmUpSteps = new ConcurrentSkipListMap<>();
  private volatile boolean isWarm;

  private SoakRun(Options options, Cluster cluster, Path repository) {
    this.options = options;
    this.cluster = cluster;
    this.measured = cluster.node("n1");
    this.repository = repository;
    this.faults = new Faults(cluster, measured, checks);
    this.random = new SplittableRandom(options.seed());
  }

  /** Runs the test. The first argument is the data directory, and the others are options. */
  public static void main(String[] arguments) {
    var directory = Path.of(arguments[0]).toAbsolutePath();
    var rest = List.of(arguments).subList(1, arguments.length);
    var options = BenchArguments.orExit("bench/soak", () -> Options.parse(rest));
    ProgressLog.line("INFO: Seed: %d", options.seed());
    try {
      var missing = FaultInjectionPrivileges.missingForNetworks();
      if (missing.isPresent()) throw new AssertionError("cannot drop packets: " + missing.get());
      var repository = Files.createDirectories(directory.resolve("backups"));
      var builder = ProductionCluster.in(directory.resolve("cluster")).tls();
      SETTINGS.forEach(builder::set);
      // Linux divides the CPU time between sessions, as it would between services. In one session,
      // the single thread of a starting node competes with every thread of the others.
      builder.site(_ ->
          new NodePlacement.Location("127.0.0.1", PortAllocator.block(), NodeProcess.detached()));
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
    faults.lead(measured);
    document
        .addAll(ResultFile.header(options.command(), MachineInfo.of(repository)))
        .add("passed", false)
        .add("faults_at_minutes", faultMinutes())
        .add("settings", SETTINGS)
        .add("operations", operations)
        .add("longest_steps_of_the_warm_up_s", longestWarmUpSteps);
    var members = cluster.clientBuilder().readPreference(ReadPreference.PRIMARY);
    var mirror = cluster.security().clientBuilder().endpoints(cluster.node("m1").address());
    try (var client = members.timeout(CALL_TIMEOUT).build();
        var mirrorClient = mirror.timeout(CALL_TIMEOUT).build();
        var analyst = members.tls(createAnalyst()).build()) {
      var workloads = new ArrayList<>(workloads(client, mirrorClient));
      workloads.addAll(HeavyQueryWorkload.create(analyst, latencies));
      workloads.forEach(SoakWorkload::load);
      run(workloads);
      workloads.forEach(SoakWorkload::verify);
    }
    new CliRunner(cluster.directory()).run("backup", "verify", repository.toString()).expect(0);
    ProgressLog.line("No acknowledged write was lost, and the latest backup is intact.");
    report();
    cluster.check();
    if (!checks.failed().isEmpty()) throw new AssertionError("missed limits: " + checks.failed());
    document.add("passed", true);
    save();
  }

  private TlsOptions createAnalyst() throws IOException {
    var certificates = cluster.security().certificates();
    certificates.write(ANALYST, cluster.security().issueClient(ANALYST));
    cluster.client().admin().auth().createUser(ANALYST, List.of("admin"));
    return certificates.clientOptions(ANALYST);
  }

  private List<SoakWorkload> workloads(QuorateClient client, QuorateClient mirror) {
    var admin = cluster.security().certificates().read(CertificateDirectory.ADMIN);
    return List.of(
        new EtcdWorkload(cluster.connect(measured.etcd(), admin), latencies),
        new OverwriteWorkload(client.kv(), latencies, random.split()),
        new DocumentWorkload(client, latencies, random.split()),
        new CollectionWorkload(client, 10, latencies, random.split()),
        new CollectionWorkload(client, 60, latencies, random.split()),
        new QueueWorkload(client.kv(), latencies),
        new ExpiryWorkload(client.kv(), latencies, random.split()),
        new ShortLivedClientWorkload(cluster, measured, latencies),
        new WatchWorkload(client.kv(), latencies),
        new LockWorkload(client, latencies),
        new MirrorWorkload(client.kv(), mirror.kv(), "m1", latencies, checks));
  }

  private void run(List<SoakWorkload> workloads) throws Exception {
    var pacer = new Pacer(workloads.size());
    try (var threads = Executors.newCachedThreadPool()) {
      try {
        for (var workload : workloads) {
          var number = tasks.size();
          var intervals = random.split();
          tasks.add(threads.submit(() -> repeat(workload, number, pacer, intervals)));
        }
        var warmUpSeconds = Math.min(600, 10 * options.minutes());
        var before = measureSustainedSpeed(pacer, warmUpSeconds, "sustained_before");
        pacer.setSpeed(REQUESTED_SHARE * before);
        isWarm = true;
        var _ = latencies.takeInterval();
        var achieved = monitor(pacer, threads);
        // The JVMs may have become faster since the first measurement.
        var after = measureSustainedSpeed(pacer, warmUpSeconds / 5, "sustained_after");
        document.add("achieved_speed", achieved);
        checks.atLeast(
            "share of the sustained rate", achieved / Math.max(before, after), MIN_SHARE);
      } finally {
        pacer.stop();
      }
    }
    for (var task : tasks) task.get();
  }

  /** Runs the mix without a limit until its speed stops rising, and returns that speed. */
  private double measureSustainedSpeed(Pacer pacer, int minSeconds, String field) throws Exception {
    pacer.setSpeed(Pacer.UNLIMITED);
    var warmUp = new WarmUp(minSeconds);
    var busyCores = 0.0;
    while (!warmUp.isDone()) {
      faults.lead(measured);
      var position = pacer.slowestNanos();
      var cpu = CpuTimes.machineNanos();
      var began = System.nanoTime();
      runUntil(began + TimeUnit.SECONDS.toNanos(WarmUp.INTERVAL_SECONDS));
      var elapsed = (double) (System.nanoTime() - began);
      var speed = (pacer.slowestNanos() - position) / elapsed;
      busyCores = (CpuTimes.machineNanos() - cpu) / elapsed;
      ProgressLog.line(
          "without a limit, the speed is %.2f, and %.2f cores are busy", speed, busyCores);
      warmUp.add(speed);
    }
    // Otherwise, one throttled workload could lower the load of the whole test.
    checks.atLeast("busy cores at the sustained rate", busyCores, MIN_BUSY_CORES);
    document.add(
        field,
        Json.fields()
            .add("speed", warmUp.finalRate())
            .add("still_rising", warmUp.isRising())
            .add("busy_cores", busyCores));
    return warmUp.finalRate();
  }

  /** Samples the cluster and injects the faults. Returns the speed of the slowest quarter. */
  private double monitor(Pacer pacer, ExecutorService threads) throws Exception {
    var sampler = new ResourceSampler(measured, repository);
    var samples = options.minutes() * SAMPLES_PER_MINUTE;
    var faultMinutes = faultMinutes();
    var began = System.nanoTime();
    var quarterBegan = began;
    var quarterPosition = 0L;
    var slowest = Double.MAX_VALUE;
    var injected = 0;
    Future<?> fault = CompletableFuture.completedFuture(null);
    for (var sample = 1; sample <= samples; sample++) {
      runUntil(began + TimeUnit.MINUTES.toNanos(sample) / SAMPLES_PER_MINUTE);
      sampler.sample();
      if (sample % SAMPLES_PER_MINUTE == 0)
        record(sample / SAMPLES_PER_MINUTE, sampler.takeInterval());
      if (sample % (samples / 4) == 0) {
        var position = pacer.slowestNanos();
        var now = System.nanoTime();
        slowest = Math.min(slowest, (double) (position - quarterPosition) / (now - quarterBegan));
        quarterPosition = position;
        quarterBegan = now;
      }
      if (sample == samples / 4) requireLimitsReached();
      if (!fault.isDone()) continue;
      // On a busy machine, the leader can change without a kill.
      faults.lead(measured);
      if (injected < faultMinutes.size()
          && sample >= faultMinutes.get(injected) * SAMPLES_PER_MINUTE) {
        var number = injected++;
        fault =
            threads.submit(() -> {
              faults.inject(number);
              return null;
            });
        tasks.add(fault);
      }
    }
    checks.atLeast("faults", injected, faultMinutes.size());
    fault.get();
    return slowest;
  }

  /** Returns the times of the faults, each of which is early in its share of a quarter. */
  private List<Double> faultMinutes() {
    var count = 4 * Faults.PER_QUARTER;
    return IntStream.range(0, count).mapToObj(i -> (i + 0.2) * options.minutes() / count).toList();
  }

  /** Waits until a {@link System#nanoTime}, and throws the failure of any workload or fault. */
  private void runUntil(long nanoTime) throws InterruptedException, ExecutionException {
    TimeUnit.NANOSECONDS.sleep(nanoTime - System.nanoTime());
    for (var task : tasks) if (task.isDone()) task.get();
  }

  /**
   * Performs a workload's steps at random intervals. With fixed ones, two workloads would collide
   * in every step for minutes, and then not at all, so that their latencies would depend on their
   * phases.
   */
  private @Nullable Void repeat(
      SoakWorkload workload, int number, Pacer pacer, SplittableRandom intervals) throws Exception {
    var period = workload.period().toNanos();
    var name = workload.getClass().getSimpleName();
    while (pacer.advance(number, period / 2 + intervals.nextLong(period))) {
      var began = System.nanoTime();
      workload.step();
      var seconds = (System.nanoTime() - began) / 1e9;
      // The first steps compete with the compilers of five JVMs, on a machine that is saturated.
      if (!isWarm) longestWarmUpSteps.merge(name, seconds, Math::max);
      else
        checks.atMost(
            "longest step of " + name + ", s", seconds, (double) MAX_STEP_TIME.toSeconds());
    }
    return null;
  }

  private void record(int minute, Map<String, Double> values) {
    var summary = new StringBuilder();
    values.forEach((name, value) -> summary.append("; %s: %.0f".formatted(name, value)));
    var status = cluster.status(measured);
    ProgressLog.line(
        "minute %d: %s in term %d%s", minute, status.role(), status.raft().term(), summary);
    latencies
        .takeInterval()
        .forEach((operation, histogram) -> {
          operations.merge(operation, histogram.getTotalCount(), Long::sum);
          values.put("median of " + operation + ", ms", histogram.getValueAtPercentile(50) / 1e3);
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

  private void report() {
    timeline.check(checks);
    checks.print();
    document.add(
        "medians",
        timeline.growth().stream()
            .map(each ->
                Json.fields()
                    .add("series", each.series())
                    .add("baseline", each.baseline())
                    .add("last", each.last()))
            .toList());
    save();
  }

  private void save() {
    var file = options.json();
    if (file != null)
      ResultFile.write(file, document.addAll(timeline.json()).add("checks", checks.json()));
  }
}
