package io.quorate.client;

/**
 * Summarizes the state of a primary and its replicas. Immutable.
 *
 * @param mode {@code "async"}, {@code "semi-sync"} or {@code "sync"}, or {@code "consensus"} in
 *     consensus mode
 * @param primary the name of the primary; empty if none is known
 * @param address the {@code host:port} of the primary; empty if none is known
 * @param connectedReplicas the number of replicas for which {@link ReplicaState#isConnected} is
 *     true
 * @param offset the number of operations that the primary has applied; -1 if unknown
 * @param logSize the number of operations retained for disconnected or lagging replicas; -1 if
 *     unknown
 * @param lagMs the lag of the slowest replica, in milliseconds; -1 if no replica's lag is known
 */
public record ReplicationStatus(
    String mode,
    String primary,
    String address,
    int connectedReplicas,
    long offset,
    long logSize,
    long lagMs) {}
