package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkedStore;
import io.quorate.bench.measurement.PairedBenchmark;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.peers.StoreComparisonResult.Compared;
import io.quorate.bench.peers.StoreComparisonResult.Failed;
import io.quorate.bench.peers.StoreComparisonResult.NotOffered;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares one Quorate cluster with a series of other stores. Only Quorate and one other store run
 * at a time, and they are measured alternately.
 */
final class StoreComparisonRunner implements AutoCloseable {
  private final PeerBenchOptions options;
  private final ReplicationMode mode;
  private final QuoratePeer quorate;
  private final Map<String, String> versions;
  private boolean started;

  /**
   * The benchmark runner that compared Quorate with the previous store, or null before the first
   * comparison. The runner is kept so that Quorate does not have to be warmed up again.
   */
  private @Nullable PairedBenchmark previousRunner;

  /** Creates a comparison that records the version of each started store in {@code versions}. */
  StoreComparisonRunner(
      PeerBenchOptions options, ReplicationMode mode, Map<String, String> versions) {
    this.options = options;
    this.mode = mode;
    this.quorate = new QuoratePeer(options.compilers(), mode);
    this.versions = versions;
  }

  /**
   * Runs all selected benchmark cases on Quorate and on {@code peer}. Both stores keep their data
   * in {@code directory}.
   */
  List<StoreComparisonResult> compare(Peer peer, Path directory)
      throws IOException, InterruptedException {
    // Some libraries load classes through the context class loader, which their threads inherit.
    Thread.currentThread().setContextClassLoader(peer.getClass().getClassLoader());
    try (peer) {
      if (!peer.replicate(mode)) {
        return options.rows().stream()
            .<StoreComparisonResult>map(row -> new NotOffered(peer.name(), mode, row))
            .toList();
      }
      if (!started) start(quorate, directory);
      started = true;
      try {
        start(peer, directory);
      } catch (IOException | RuntimeException | AssertionError e) {
        return failed(options, mode, peer.name(), "failed to start: " + e);
      }
      var results = new ArrayList<StoreComparisonResult>();
      var runner =
          previousRunner == null
              ? new PairedBenchmark(quorate, peer, options.durations())
              : previousRunner.against(peer);
      previousRunner = runner;
      for (var row : options.rows()) results.add(compare(runner, peer, row));
      return List.copyOf(results);
    }
  }

  private void start(BenchmarkedStore store, Path directory)
      throws IOException, InterruptedException {
    PairedBenchmark.start(store, directory);
    versions.put(store.name(), store.version());
  }

  /**
   * Prints a prominent warning and returns a failed result for each of the store's benchmark cases.
   */
  static List<StoreComparisonResult> failed(
      PeerBenchOptions options, ReplicationMode mode, String peer, String reason) {
    ProgressLog.warn("SKIPPING %s: %s", peer, reason);
    return options.rows().stream()
        .<StoreComparisonResult>map(row -> new Failed(peer, mode, row, reason))
        .toList();
  }

  private StoreComparisonResult compare(PairedBenchmark runner, Peer peer, BenchmarkCase row)
      throws InterruptedException {
    var meaning = peer.meaning(row);
    if (!peer.offers(row.workload()) || meaning.isEmpty()) {
      return new NotOffered(peer.name(), mode, row);
    }
    var term = quorate.term();
    var measured = runner.measure(row);
    var failure = measured.failure();
    return failure == null
        ? new Compared(
            peer.name(),
            mode,
            row,
            meaning.get(),
            measured.first(),
            measured.second(),
            quorate.term() - term)
        : new Failed(peer.name(), mode, row, failure);
  }

  @Override
  public void close() {
    quorate.close();
  }
}
