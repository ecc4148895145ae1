package io.quorate.client;

import java.time.Instant;
import java.util.Optional;

/**
 * Reports replication traffic and backlog. Immutable.
 *
 * @param bytesSent the number of log bytes that the primary has sent to all replicas since it
 *     started, after compression
 * @param bytesReceived the number of log and checkpoint bytes that the reachable replicas have
 *     received since each of them started
 * @param lastSync the time of the last write that the primary has applied; empty if unknown
 * @param operationsPending the number of operations that the slowest replica has not applied; -1 if
 *     no replica's lag is known
 * @param snapshotBytes the size in bytes of the largest of the checkpoints that the replicas last
 *     received; -1 if there is none
 * @param connectedReplicas the number of replicas for which {@link ReplicaState#isConnected} is
 *     true
 * @param offset the number of operations that the primary has applied; -1 if unknown
 * @param logSize the number of operations retained for disconnected or lagging replicas; -1 if
 *     unknown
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
