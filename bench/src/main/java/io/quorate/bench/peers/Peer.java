package io.quorate.bench.peers;

import io.quorate.bench.turns.Clients;
import io.quorate.bench.turns.Load;
import io.quorate.bench.turns.LoadDriver;
import io.quorate.bench.turns.Row;
import io.quorate.bench.turns.Store;
import io.quorate.server.config.ReplicationMode;
import java.io.IOException;
import java.util.Optional;

/**
 * A store that takes part in {@code bench/peers}. Implementations in {@code bench/stores} are
 * loaded with {@link java.util.ServiceLoader}.
 */
public interface Peer extends Store {
  /**
   * Selects the replication mode before the store starts. Returns false if the store has no
   * equivalent mode.
   */
  default boolean replicate(ReplicationMode mode) {
    return mode == ReplicationMode.CONSENSUS;
  }

  /**
   * Describes how this store performs the operation of a benchmark case, or returns empty if the
   * store has no equivalent operation.
   */
  Optional<String> meaning(Row row);

  /** Opens the clients that the given benchmark case needs. */
  Clients clients(Row row) throws IOException, InterruptedException;

  @Override
  default LoadDriver loadDriver(Row row) throws IOException, InterruptedException {
    return new Load(clients(row), row);
  }
}
