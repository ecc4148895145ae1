package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.Workload;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A store to benchmark. Closing it stops only the processes that it started. Not thread-safe. */
public interface BenchmarkedStore extends AutoCloseable {
  /** Returns the store's name, as used in command-line options and reports. */
  String name();

  /**
   * Starts three nodes that fsync writes before acknowledging them and keep their data in {@code
   * directory}. Blocks until the cluster accepts writes.
   *
   * @throws AssertionError if the cluster does not become writable
   */
  void start(Path directory) throws IOException, InterruptedException;

  /** Returns the version of the running store. */
  String version() throws IOException, InterruptedException;

  /**
   * Preloads the keys from number {@code from}, inclusive, to {@code to}, exclusive, so that gets
   * find a value and puts overwrite one. The keys below {@code from} must already be loaded.
   */
  void load(int from, int to) throws IOException, InterruptedException;

  /** Opens a load driver for a benchmark case on preloaded keys. */
  LoadDriver loadDriver(BenchmarkCase row, KeySet keys) throws IOException, InterruptedException;

  /**
   * Selects the replication mode before the store starts. Returns false if the store has no
   * equivalent mode.
   */
  default boolean replicate(ReplicationMode mode) {
    return mode == ReplicationMode.CONSENSUS;
  }

  /** Returns whether this adapter implements the benchmark cases of a workload. */
  default boolean offers(Workload workload) {
    return workload == Workload.KEYS;
  }

  /**
   * Describes how this store performs the operation of a benchmark case, or returns empty if the
   * store has no equivalent operation.
   */
  Optional<String> meaning(BenchmarkCase row);

  /** Returns the current leader, or empty if this adapter cannot measure failover. */
  default Optional<Leader> leader() {
    return Optional.empty();
  }

  /**
   * Restarts the nodes with election timeouts as short as Quorate's, or with their default ones.
   * Only other stores that have a {@link #leader} support this.
   */
  default void restart(boolean shortTimeouts) throws IOException {
    throw new UnsupportedOperationException(name() + " has no other election timeouts");
  }

  /**
   * Returns the highest Raft term of this tree's nodes, which reveals elections. Other stores
   * return 0.
   */
  default long term() {
    return 0;
  }

  /** Returns whether the server is JIT-compiled and therefore needs the full warm-up. */
  default boolean isJitCompiled() {
    return true;
  }

  /** Returns the processes of the store's nodes. */
  List<ProcessHandle> processes();

  /**
   * Throws {@link AssertionError} if a node has exited. The message includes the last lines of that
   * node's log.
   */
  void requireAlive();

  @Override
  void close();
}
