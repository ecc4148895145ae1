package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Summarizes replication from the leader (the primary) to the other data nodes (its replicas).
 * Immutable.
 *
 * @param primary the primary; empty if none is known
 * @param replicas the replicas, ordered by name; includes unreachable replicas, but no witnesses
 * @param connectedReplicas the number of replicas that have a working connection to the primary,
 *     however far behind they are
 * @param upToDate whether there is a primary and every replica is reachable and {@link
 *     ReplicaState#CONNECTED}
 * @param maxLag the lag of the slowest replica; empty if no replica's lag is known
 * @param stats the replication traffic and backlog
 */
public record ReplicationStatus(
    ReplicationMode mode,
    Optional<NodeStatus> primary,
    List<NodeStatus> replicas,
    int connectedReplicas,
    boolean upToDate,
    Optional<Duration> maxLag,
    ReplicationStats stats) {
  /** Creates an instance, copying the lists. */
  public ReplicationStatus {
    replicas = List.copyOf(replicas);
  }
}
