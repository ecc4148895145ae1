package io.quorate.client;

/**
 * A primary and its replicas.
 *
 * @param mode what a write waits for: async, semi-sync or sync; consensus in consensus mode
 * @param primary name of the node that leads; empty = none known
 * @param address of the primary, {@code host:port}; empty = none known
 * @param connectedReplicas replicas for which {@link ReplicaState#isConnected} holds
 * @param offset operations that the primary has applied; -1 = not known
 * @param logSize operations kept for replicas that are away or behind; -1 = not known
 * @param lagMs of the replica that is furthest behind; -1 = not known of any
 */
public record ReplicationStatus(
    String mode,
    String primary,
    String address,
    int connectedReplicas,
    long offset,
    long logSize,
    long lagMs) {}
