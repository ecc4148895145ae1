package io.quorate.client;

import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reports replication traffic and backlog. Immutable.
 *
 * @param bytesSent the number of log and snapshot bytes that the primary has sent to all replicas
 *     since it started, after compression
 * @param bytesReceived the number of log and snapshot bytes that the reachable replicas have
 *     received since each of them started
 * @param lastContact the time of the primary's most recent contact with any replica; empty if there
 *     has been none
 * @param operationsPending the number of operations that the slowest replica has not applied; empty
 *     if no replica's lag is known
 * @param snapshotBytes the size in bytes of the last snapshot that a replica received, taking the
 *     maximum over all replicas; empty if there is none
 * @param logSize the number of operations that the primary retains for disconnected or lagging
 *     replicas; empty if no primary is known
 */
public record ReplicationStats(
    long bytesSent,
    long bytesReceived,
    Optional<Instant> lastContact,
    OptionalLong operationsPending,
    OptionalLong snapshotBytes,
    OptionalLong logSize) {}
