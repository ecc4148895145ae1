package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.BenchmarkedStore;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.measurement.LoadDriver;
import io.quorate.bench.measurement.StandardLoad;
import io.quorate.bench.measurement.Workload;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.util.Optional;

/**
 * A data store, such as etcd or Quorate itself, that the {@code bench/peers} script can benchmark.
 * Implementations in {@code bench/stores} are loaded with {@link java.util.ServiceLoader}.
 */
public interface Peer extends BenchmarkedStore {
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

  /** Opens the clients that the given benchmark case needs. */
  ClientPool clients(BenchmarkCase row) throws IOException, InterruptedException;

  @Override
  default LoadDriver loadDriver(BenchmarkCase row) throws IOException, InterruptedException {
    return new StandardLoad(clients(row), row);
  }
}
