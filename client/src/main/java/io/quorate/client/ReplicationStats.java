package io.quorate.client;

import java.time.Instant;
import java.util.Optional;

/**
 * What replication has moved.
 *
 * @param bytesSent log bytes that the primary has sent to all replicas since it started, after
 *     compression
 * @param bytesReceived by all replicas that can be reached, since each started: of the log and of
 *     checkpoints
 * @param lastSync when the last write that the primary has applied was made; empty = not known
 * @param operationsPending that the furthest replica has not applied; -1 = not known of any
 * @param snapshotBytes size of the largest checkpoint that a replica received last; -1 = none
 * @param connectedReplicas replicas for which {@link ReplicaState#isConnected} holds
 * @param offset operations that the primary has applied; -1 = not known
 * @param logSize operations kept for replicas that are away or behind; -1 = not known
 */
public record ReplicationStats(
    long bytesSent,
    long bytesReceived,
    Optional<Instant> lastSync,
    long operationsPending,
    long snapshotBytes,
    int connectedReplicas,
    long offset,
    long logSize) {}
