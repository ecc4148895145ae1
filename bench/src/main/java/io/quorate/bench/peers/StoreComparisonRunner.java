package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.CpuTimes;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResourceUsage;
import io.quorate.bench.measurement.StandardLoad;
import io.quorate.bench.measurement.WarmUp;
import io.quorate.bench.peers.StoreComparisonResult.Compared;
import io.quorate.bench.peers.StoreComparisonResult.Failed;
import io.quorate.bench.peers.StoreComparisonResult.NotOffered;
import io.quorate.harness.load.PerSecondSample;
import io.quorate.json.Json;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/**
 * Compares one Quorate cluster with a series of other stores. Only Quorate and one other store run
 * at a time, and they are measured alternately.
 */
final class StoreComparisonRunner implements AutoCloseable {
  /**
   * The minimum warm-up time in seconds for a store with a native server, such as etcd. A short
   * warm-up is enough, because only the store's Java client needs JIT compilation.
   */
  private static final int CLIENT_WARM_UP_SECONDS = 20;

  /** The number of keys above which a store needs longer than that to fill the page cache. */
  private static final int SMALL_KEY_COUNT = 100_000;

  /** The CPU usage of a store below which the other store's round begins. */
  private static final double QUIET_CORES = 0.35;

  private static final int MAX_SECONDS_UNTIL_QUIET = 20;

  private record Side(BenchmarkedStore store, LoadDriver driver) {}

  /**
   * Identifies a warm-up. Each benchmark case needs its own, because even a different number of
   * callers runs different code, and each key count has to fill the caches.
   */
  private record WarmedUp(String store, BenchmarkCase row, int keys) {}

  private final PeerBenchOptions options;
  private final ReplicationMode mode;
  private final BenchmarkedStore quorate;
  private final PeerBenchResults results;
  private final Runnable save;
  private boolean started;

  /** The number of keys that Quorate contains. */
  private int quorateKeys;

  private final Set<WarmedUp> warmedUp = new HashSet<>();

  /**
   * Creates a runner that calls {@code save} whenever it has added a measurement to the results.
   */
  StoreComparisonRunner(
      PeerBenchOptions options, ReplicationMode mode, PeerBenchResults results, Runnable save) {
    this.options = options;
    this.mode = mode;
    this.quorate = options.comparesBuilds() ? QuorateBuild.thisTree() : new QuoratePeer(mode);
    this.results = results;
    this.save = save;
  }

  /**
   * Runs all selected benchmark cases on Quorate and on the named store. Both keep their data in
   * {@code directory}. If a store fails, the results up to that point are kept.
   */
  void compare(String name, Path directory) throws InterruptedException {
    try (var peer = open(name)) {
      // Some libraries load classes through the context class loader, which their threads inherit.
      Thread.currentThread().setContextClassLoader(peer.getClass().getClassLoader());
      if (peer.replicate(mode)) {
        compare(peer, directory);
      } else {
        var keys = options.keySets(options.keyCounts().getFirst()).getFirst();
        options.rows().forEach(row -> results.add(keys, new NotOffered(name, mode, row)));
      }
    } catch (IOException | RuntimeException | AssertionError | ServiceConfigurationError e) {
      ProgressLog.warn("ABORTING the comparison with %s: %s", name, e);
      results.addAbort("%s (%s): %s".formatted(name, mode.configName(), e));
    }
  }

  private BenchmarkedStore open(String name) throws IOException {
    if (name.equals(PeerBenchOptions.JETCD)) {
      var etcd = StoreLoader.load("etcd");
      ((QuoratePeer) quorate).useEtcdApi(etcd.useJetcd());
      return etcd;
    }
    if (!options.comparesBuilds()) return StoreLoader.load(name);
    return name.equals(PeerBenchOptions.TLS) ? QuorateBuild.secured() : QuorateBuild.otherCommit();
  }

  private void compare(BenchmarkedStore peer, Path directory)
      throws IOException, InterruptedException {
    // Quorate starts last, because its JVMs go on compiling while they are idle.
    start(peer, directory);
    if (!started) start(quorate, directory);
    started = true;
    var peerKeys = 0;
    for (int count : options.keyCounts()) {
      load(quorate, quorateKeys, count);
      quorateKeys = count;
      load(peer, peerKeys, count);
      peerKeys = count;
      for (var keys : options.keySets(count)) {
        for (var row : options.rows()) {
          results.add(keys, compare(peer, row, keys));
          save.run();
        }
      }
      if (options.idleSeconds() > 0) measureIdle(List.of(quorate, peer), count);
      if (options.failovers() > 0) measureFailovers(peer, count);
    }
  }

  private void start(BenchmarkedStore store, Path directory)
      throws IOException, InterruptedException {
    var began = System.nanoTime();
    store.start(directory.resolve(store.name()));
    var startMs = (System.nanoTime() - began) / 1_000_000;
    if (options.firstSeconds() > 0 && store instanceof Peer peer) measureFirstPuts(peer, startMs);
    results.addVersion(store.name(), store.version());
  }

  /** Measures {@code put-256} on an empty store that has just become writable. */
  private void measureFirstPuts(Peer store, long startMs) throws IOException, InterruptedException {
    var memory = ResourceUsage.memoryMib(store.processes());
    var seconds = new ArrayList<PerSecondSample>();
    var stop = new CountDownLatch(1);
    var row = BenchmarkCase.PUT_256;
    var keys = KeySet.uniform(options.keyCounts().getFirst());
    try (var load = new StandardLoad(store.clients(row), row, keys)) {
      var _ =
          load.run(
              0,
              options.firstSeconds(),
              stop,
              second -> {
                if (second.number() <= options.firstSeconds()) seconds.add(second);
                if (second.number() == options.firstSeconds()) stop.countDown();
              });
    }
    var rates = seconds.stream().map(second -> Math.round(second.opsPerSecond())).toList();
    var errors = seconds.stream().mapToLong(PerSecondSample::errors).sum();
    report(
        "starts",
        store,
        Json.fields()
            .add("start_ms", startMs)
            .add("memory_mib", memory)
            .add("puts_per_second", rates)
            .add("errors", errors),
        "writable after %,d ms, with %s MiB; then %s puts per second, and %,d errors"
            .formatted(startMs, memory, rates, errors));
  }

  private void report(String section, BenchmarkedStore store, Json.Fields fields, String text) {
    var summary = "%s (%s): %s".formatted(store.name(), mode.configName(), text);
    ProgressLog.line("%s", summary);
    var source = Json.fields().add("store", store.name()).add("mode", mode.configName());
    results.add(section, source.addAll(fields), summary);
    save.run();
  }

  /** Grows a store from {@code from} to {@code to} keys. */
  private static void load(BenchmarkedStore store, int from, int to)
      throws IOException, InterruptedException {
    if (from >= to) return;
    ProgressLog.line("%s: loading up to %,d keys", store.name(), to);
    var began = System.nanoTime();
    store.load(from, to);
    ProgressLog.line("%s: loaded in %.0f s", store.name(), (System.nanoTime() - began) / 1e9);
  }

  /** Measures one benchmark case on both stores. A failure does not end the comparison. */
  private StoreComparisonResult compare(BenchmarkedStore peer, BenchmarkCase row, KeySet keys)
      throws InterruptedException {
    var meaning = peer.meaning(row);
    if (!peer.offers(row.workload()) || meaning.isEmpty()) {
      return new NotOffered(peer.name(), mode, row);
    }
    try {
      quorate.requireAlive();
      peer.requireAlive();
      return measure(peer, row, keys, meaning.get());
    } catch (IOException | RuntimeException | AssertionError e) {
      ProgressLog.warn("SKIPPING %s for %s: %s", row, peer.name(), e);
      return new Failed(peer.name(), mode, row, e.toString());
    }
  }

  private Compared measure(BenchmarkedStore peer, BenchmarkCase row, KeySet keys, String meaning)
      throws IOException, InterruptedException {
    var term = quorate.term();
    var quorateRounds = new ArrayList<BenchmarkRoundResult>();
    var peerRounds = new ArrayList<BenchmarkRoundResult>();
    try (var quorateDriver = quorate.loadDriver(row, keys);
        var peerDriver = peer.loadDriver(row, keys)) {
      var sides = List.of(new Side(quorate, quorateDriver), new Side(peer, peerDriver));
      // The first row also compiles the code that all rows share.
      var seconds = Math.max(options.warmUp(), warmedUp.isEmpty() ? options.firstWarmUp() : 0);
      if (keys.count() > SMALL_KEY_COUNT) {
        // A store that waited for the other's whole warm-up could lose its pages in the page cache.
        warmUp(row, keys, sides, seconds);
      } else {
        for (var side : sides) {
          var limit = side.store().isJitCompiled() ? Integer.MAX_VALUE : CLIENT_WARM_UP_SECONDS;
          warmUp(row, keys, List.of(side), Math.min(seconds, limit));
        }
      }
      for (var number = 1; number <= options.rounds(); number++) {
        quorateRounds.add(round(quorateDriver, number, quorate, peer));
        peerRounds.add(round(peerDriver, number, peer, quorate));
        ProgressLog.line(
            "%s, %s, round %d of %d: quorate %,.0f/s, %s %,.0f/s",
            row,
            keys,
            number,
            options.rounds(),
            quorateRounds.getLast().opsPerSecond(),
            peer.name(),
            peerRounds.getLast().opsPerSecond());
      }
    }
    return new Compared(
        peer.name(), mode, row, meaning, quorateRounds, peerRounds, quorate.term() - term);
  }

  /**
   * Warms up stores in alternating intervals, until all are warm. Skips a store that has already
   * run the same code with the same number of keys.
   */
  private void warmUp(BenchmarkCase row, KeySet keys, List<Side> sides, int seconds)
      throws IOException, InterruptedException {
    var warmUps = new LinkedHashMap<Side, WarmUp>();
    for (var side : sides) {
      var name = side.store().name();
      if (seconds > 0 && warmedUp.add(new WarmedUp(name, row, keys.count()))) {
        ProgressLog.line("%s: warming up %s for at least %d s", name, row, seconds);
        warmUps.put(side, new WarmUp(seconds));
      }
    }
    for (var interval = 1; !warmUps.values().stream().allMatch(WarmUp::isDone); interval++) {
      for (var each : warmUps.entrySet()) {
        var side = each.getKey();
        each.getValue().add(side.driver().warmUp(interval, side.store().processes()));
      }
    }
    warmUps.forEach((side, warmUp) ->
        report(
            "warm_ups",
            side.store(),
            keys.json().add("row", row.toString()).addAll(warmUp.json()),
            "warm-up of %s with %,d keys: %s".formatted(row, keys.count(), warmUp)));
  }

  private BenchmarkRoundResult round(
      LoadDriver driver, int number, BenchmarkedStore measured, BenchmarkedStore waiting)
      throws IOException, InterruptedException {
    measured.requireAlive();
    waiting.requireAlive();
    // The other store's compactions would take CPU time from this round.
    for (var second = 0; second < MAX_SECONDS_UNTIL_QUIET; second++) {
      if (ResourceUsage.cores(waiting.processes(), Duration.ofSeconds(1)) < QUIET_CORES) break;
    }
    return driver.measure(number, options.seconds(), measured.processes(), waiting.processes());
  }

  /**
   * Measures the CPU time of each node in the second half of the idle time, and then its memory.
   */
  private void measureIdle(List<BenchmarkedStore> stores, int keys)
      throws IOException, InterruptedException {
    var half = Duration.ofSeconds(options.idleSeconds()).dividedBy(2);
    Thread.sleep(half);
    var before = new HashMap<ProcessHandle, Long>();
    for (var store : stores) {
      store.processes().forEach(node -> before.put(node, CpuTimes.of(List.of(node))));
    }
    Thread.sleep(half);
    for (var store : stores) {
      var cpu =
          store.processes().stream()
              .map(node -> CpuTimes.of(List.of(node)) - before.getOrDefault(node, 0L))
              .map(nanos -> nanos / 1e3 / half.toMillis())
              .toList();
      var memory = ResourceUsage.memoryMib(store.processes());
      report(
          "idle",
          store,
          Json.fields()
              .add("keys", keys)
              .add("seconds", options.idleSeconds())
              .add("cpu_ms_per_second", cpu)
              .add("memory_mib", memory),
          "idle with %,d keys: %s ms of CPU time per second, %s MiB"
              .formatted(keys, MedianAndRange.of(cpu, Double::doubleValue).text(), memory));
    }
  }

  /** Measures failovers of both stores, and of the peer with timeouts as short as Quorate's. */
  private void measureFailovers(BenchmarkedStore peer, int keys)
      throws IOException, InterruptedException {
    // The peer goes first, because restarted Quorate nodes would compile code during its failovers.
    measureFailovers(peer, keys, "default");
    peer.restart(/* shortTimeouts= */ true);
    try {
      measureFailovers(peer, keys, "short");
    } catch (IOException | RuntimeException | AssertionError e) {
      // The peer may be unstable with these timeouts, which must not cost Quorate's results.
      results.addAbort("%s with short timeouts: %s".formatted(peer.name(), e));
    }
    peer.restart(/* shortTimeouts= */ false);
    measureFailovers(quorate, keys, "default");
  }

  private void measureFailovers(BenchmarkedStore store, int keys, String timeouts)
      throws IOException, InterruptedException {
    var millis = new ArrayList<Double>();
    while (millis.size() < options.failovers()) {
      millis.add(FailoverTimer.measure(store, KeySet.uniform(keys)));
    }
    report(
        "failovers",
        store,
        Json.fields().add("keys", keys).add("timeouts", timeouts).add("ms", millis),
        "failover with %,d keys and %s timeouts: %s ms"
            .formatted(keys, timeouts, MedianAndRange.of(millis, Double::doubleValue).text()));
  }

  @Override
  public void close() {
    quorate.close();
  }
}
