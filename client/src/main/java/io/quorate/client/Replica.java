package io.quorate.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Describes a replica from the primary's point of view. Immutable.
 *
 * @param id the UUID of the replica's data directory
 * @param name the name of the replica
 * @param address the gRPC address, {@code host:port}
 * @param state the state of the replica's connection to the primary
 * @param offset the number of operations that the replica has applied; -1 if it is unreachable
 * @param lag how far the replica is behind the primary
 * @param catchUp the estimated time until the replica catches up at its current rate; empty if
 *     unknown or if it is not catching up
 * @param lastHeard the time at which the primary last heard from the replica; empty if there has
 *     been no contact since it became the primary
 * @param servesReads whether clients should read from the replica; false if it lags too far behind
 */
public record Replica(
    String id,
    String name,
    String address,
    ReplicaState state,
    long offset,
    ReplicationLag lag,
    Optional<Duration> catchUp,
    Optional<Instant> lastHeard,
    boolean servesReads) {}
