package io.quorate.server.config;

import java.util.Locale;

/** Determines how the members of a cluster replicate writes. */
public enum ReplicationMode {
  /**
   * Raft consensus: the voters elect a leader, and a write commits once a majority has stored it.
   */
  CONSENSUS,
  /** Primary-replica mode in which writes do not wait for any replica. */
  ASYNC,
  /** Primary-replica mode in which each write waits for one replica. */
  SEMI_SYNC,
  /**
   * Primary-replica mode in which each write waits for {@code replication.sync_quorum} replicas.
   */
  SYNC;

  public String configName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
