package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Summarizes replication from the leader (the primary) to the other data nodes (its replicas).
 * Immutable.
 */
public interface ReplicationStatus {
  /** Returns the replication mode. */
  ReplicationMode mode();

  /** Returns the primary; empty if none is known. */
  Optional<NodeStatus> primary();

  /** Returns the replicas, ordered by name; includes unreachable replicas, but no witnesses. */
  List<NodeStatus> replicas();

  /** Returns the number of replicas that are connected to the primary, even if they lag. */
  int connectedReplicas();

  /**
   * Returns whether there is a primary and every replica is reachable and {@link
   * ReplicaState#CONNECTED}.
   */
  boolean upToDate();

  /** Returns the lag of the slowest replica; empty if no replica's lag is known. */
  Optional<Duration> maxLag();

  /** Returns the replication traffic and backlog. */
  ReplicationStats stats();
}
