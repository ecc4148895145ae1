package io.quorate.client;

import java.util.OptionalLong;

/**
 * Describes one node, as reported by the node itself or, if it is unreachable, by the leader.
 * Immutable.
 *
 * @param id the name of the node
 * @param nodeId the UUID of the node's data directory
 * @param address the gRPC address, {@code host:port}
 * @param raft the Raft address, {@code host:port}
 * @param http the HTTP address, {@code host:port}
 * @param role {@code "leader"}, {@code "follower"}, {@code "candidate"}, {@code "learner"}, {@code
 *     "witness"} or {@code "none"}
 * @param voter whether the node votes in elections
 * @param state {@code "starting"}, {@code "joining"}, {@code "replaying"}, {@code "recovering"},
 *     {@code "unconfirmed"}, {@code "running"}, {@code "cut_off"}, {@code "syncing"}, {@code
 *     "lagging"}, {@code "draining"}, {@code "disk_full"}, {@code "disk_stalled"}, {@code
 *     "halted"}, {@code "removed"} or {@code "unreachable"}
 * @param reachable whether the node responded to the status request
 * @param reason the reason why the node does not serve requests, if any
 * @param leader the name of the leader that the node follows
 * @param leaderReady whether the node is the leader and is ready to accept writes
 * @param term the node's current Raft term
 * @param appliedIndex the index of the last log entry that the node has applied
 * @param durableIndex the index of the last log entry whose effect the node's store would retain
 *     after a power failure
 * @param commitIndex the highest log index that the node knows to be committed
 * @param lagEntries the number of committed log entries that the node has not applied; -1 if
 *     unknown
 * @param lagOperations the number of operations in those entries; -1 if unknown
 * @param lagBytes the size of those entries, in bytes; -1 if unknown
 * @param lagMs the age of the oldest committed entry that the node has not applied, in
 *     milliseconds; -1 if unknown
 * @param version the node's software version
 * @param digest the root of the incrementally maintained state digest, in hexadecimal
 * @param digestIndex the applied index at which the digest was taken
 * @param operations the operation counter of the node's state
 * @param logStartIndex the first index in the node's Raft log
 * @param logBytes the size of the node's Raft log, in bytes
 * @param timeMs the cluster time of the last applied entry, in milliseconds
 * @param clockOffsetMs the node's wall clock minus the leader's, in milliseconds and accurate to
 *     half a round trip; empty if unknown
 * @param keys the estimated number of keys
 * @param bytesReceived the number of bytes received in checkpoint transfers since the node started
 * @param fullSyncs the number of checkpoint transfers completed since the node started
 * @param logBytesReceived the number of log bytes appended since the node started
 * @param replicaState the leader's view of the node: {@code "connected"}, {@code "syncing"}, {@code
 *     "lagging"} or {@code "disconnected"}; empty if the node is the leader or no leader has
 *     reported a state
 * @param lastHeardMs the time at which the leader last heard from the node, in milliseconds since
 *     the Unix epoch; -1 if unknown
 * @param catchUpMs the estimated time until the node catches up at its current rate, in
 *     milliseconds; -1 if unknown or if it is not catching up
 * @param logBytesSent the number of log bytes that the leader has sent to the node since the leader
 *     started; -1 if unknown
 * @param checkpointBytes the size of the last checkpoint that the node received, in bytes; -1 if it
 *     has received none since it started
 * @param servesReads whether clients should read from the node; false if it lags too far behind
 */
public record NodeStatus(
    String id,
    String nodeId,
    String address,
    String raft,
    String http,
    String role,
    boolean voter,
    String state,
    boolean reachable,
    String reason,
    String leader,
    boolean leaderReady,
    long term,
    long appliedIndex,
    long durableIndex,
    long commitIndex,
    long lagEntries,
    long lagOperations,
    long lagBytes,
    long lagMs,
    String version,
    String digest,
    long digestIndex,
    long operations,
    long logStartIndex,
    long logBytes,
    long timeMs,
    OptionalLong clockOffsetMs,
    long keys,
    long bytesReceived,
    long fullSyncs,
    long logBytesReceived,
    String replicaState,
    long lastHeardMs,
    long catchUpMs,
    long logBytesSent,
    long checkpointBytes,
    boolean servesReads) {}
