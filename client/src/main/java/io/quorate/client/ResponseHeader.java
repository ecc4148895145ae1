package io.quorate.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Identifies the node that served a read, and reports how fresh its data was. Immutable.
 *
 * @param node the name of the node that served the read
 * @param role the node's role: {@code "leader"}, {@code "follower"}, {@code "candidate"} or {@code
 *     "learner"}
 * @param epoch the node's epoch, which increases with each promotion, replication mode change,
 *     recovery or restore
 * @param term the node's Raft term
 * @param appliedIndex the applied index of the state that was read
 * @param readIndex the log index that the node had to apply before serving the read; empty if the
 *     read did not wait for an index
 * @param method how the node confirmed the freshness of its data: {@code "read_index"}, {@code
 *     "lease"}, {@code "token"}, {@code "bounded"} or {@code "local"}
 * @param staleness a guaranteed upper bound on the age of the data; zero if the data cannot be
 *     stale, and empty if no bound is known
 * @param token the consistency token of the state that was read
 * @param revision the revision of the state that was read; all later writes have higher revisions
 */
public record ResponseHeader(
    String node,
    String role,
    long epoch,
    long term,
    long appliedIndex,
    OptionalLong readIndex,
    String method,
    Optional<Duration> staleness,
    ConsistencyToken token,
    long revision) {}
