package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.OperationType;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.Workload;
import io.quorate.bench.peers.PeerBenchResults.Failovers;
import io.quorate.bench.peers.StoreComparisonResult.Compared;
import io.quorate.bench.peers.StoreComparisonResult.Failed;
import io.quorate.bench.peers.StoreComparisonResult.NotOffered;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.ServiceConfigurationError;

/**
 * Compares one Quorate cluster with a series of other stores. Only Quorate and one other store run
 * at a time, and they are measured alternately.
 */
final class StoreComparisonRunner implements AutoCloseable {
  /**
   * The maximum warm-up time in seconds for a store with a native server, such as etcd. A short
   * warm-up is enough, because only the store's Java client needs JIT compilation.
   */
  private static final int CLIENT_WARM_UP_SECONDS = 15;

  /** Identifies the benchmark cases that run the same code in a store, and so share a warm-up. */
  private record CodePath(String store, Workload workload, OperationType operation) {}

  private final PeerBenchOptions options;
  private final ReplicationMode mode;
  private final BenchmarkedStore quorate;
  private final PeerBenchResults results;
  private final Runnable save;
  private boolean started;

  /** The number of keys that Quorate contains. */
  private int quorateKeys;

  /** The number of keys with which each code path was last warmed up. */
  private final Map<CodePath, Integer> warmUps = new HashMap<>();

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
    if (!options.comparesBuilds()) return StoreLoader.load(name);
    return name.equals(PeerBenchOptions.TLS) ? QuorateBuild.secured() : QuorateBuild.otherCommit();
  }

  private void compare(BenchmarkedStore peer, Path directory)
      throws IOException, InterruptedException {
    if (!started) start(quorate, directory);
    started = true;
    start(peer, directory);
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
      if (options.failovers() > 0) {
        results.add(failovers(peer, KeySet.uniform(count)));
        save.run();
      }
    }
  }

  private void start(BenchmarkedStore store, Path directory)
      throws IOException, InterruptedException {
    store.start(directory.resolve(store.name()));
    results.addVersion(store.name(), store.version());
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
      warmUp(row, keys, quorateDriver, quorate, peer);
      warmUp(row, keys, peerDriver, peer, quorate);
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

  /** Warms up a store, unless it has already run the same code with the same number of keys. */
  private void warmUp(
      BenchmarkCase row,
      KeySet keys,
      LoadDriver driver,
      BenchmarkedStore store,
      BenchmarkedStore waiting)
      throws IOException, InterruptedException {
    var previous =
        warmUps.put(new CodePath(store.name(), row.workload(), row.work()), keys.count());
    if (previous != null && previous == keys.count()) return;
    var seconds = previous == null ? options.warmUp() : options.warmUp() / 3;
    if (!store.isJitCompiled()) seconds = Math.min(seconds, CLIENT_WARM_UP_SECONDS);
    if (seconds == 0) return;
    ProgressLog.line("warm-up of %s, %s: %d s", row, store.name(), seconds);
    var _ = driver.measure(0, seconds, store.processes(), waiting.processes());
  }

  private BenchmarkRoundResult round(
      LoadDriver driver, int number, BenchmarkedStore measured, BenchmarkedStore waiting)
      throws IOException, InterruptedException {
    measured.requireAlive();
    waiting.requireAlive();
    return driver.measure(number, options.seconds(), measured.processes(), waiting.processes());
  }

  private Failovers failovers(BenchmarkedStore peer, KeySet keys)
      throws IOException, InterruptedException {
    var quorateMs = new ArrayList<Double>();
    var peerMs = new ArrayList<Double>();
    for (var i = 0; i < options.failovers(); i++) {
      quorateMs.add(FailoverTimer.measure(quorate.leader().orElseThrow(), keys));
      peerMs.add(FailoverTimer.measure(peer.leader().orElseThrow(), keys));
      ProgressLog.line(
          "failover: quorate %,.0f ms, %s %,.0f ms",
          quorateMs.getLast(), peer.name(), peerMs.getLast());
    }
    return new Failovers(peer.name(), keys.count(), quorateMs, peerMs);
  }

  @Override
  public void close() {
    quorate.close();
  }
}
