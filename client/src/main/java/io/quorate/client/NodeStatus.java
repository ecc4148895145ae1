package io.quorate.client;

import java.util.OptionalLong;

/**
 * A node as it describes itself, or as the leader does when it is out of reach.
 *
 * @param id node name
 * @param nodeId UUID of its data directory
 * @param address gRPC, {@code host:port}
 * @param role leader, follower, candidate, learner, witness or none
 * @param state starting, joining, unconfirmed, running, syncing, lagging, draining, disk_full,
 *     disk_stalled, halted or unreachable
 * @param durableIndex what its store would still have after a power cut
 * @param lagEntries committed log entries that it has not applied; -1 = not known
 * @param lagOperations operations in them; -1 = not known
 * @param lagBytes log bytes that it has not applied; -1 = not known
 * @param lagMs since when there has been a committed entry that it has not applied; -1 = not known
 * @param leader name of the node that it follows
 * @param digest hexadecimal root of the maintained digest, as of {@code digestIndex}
 * @param operations operation counter of its state
 * @param timeMs cluster time of the last applied entry
 * @param clockOffsetMs its wall clock less the leader's, to half a round trip; empty = not known
 * @param reason why it does not serve
 * @param keys estimate
 * @param bytesReceived by checkpoint transfers since it started
 * @param fullSyncs checkpoint transfers completed since it started
 * @param logBytesReceived log bytes appended since it started
 * @param replicaState what the leader calls it: connected, syncing, lagging or disconnected; empty
 *     = it leads, or nobody has said
 * @param lastHeardMs wall clock when the leader last heard of it; -1 = not known
 * @param catchUpMs until it has caught up at its present pace; -1 = never, or not known
 * @param logBytesSent log bytes that the leader has sent to it since the leader's start; -1 = not
 *     known
 * @param checkpointBytes size of the last checkpoint that it received; -1 = none since it started
 * @param servesReads false = it is too far behind: clients choose other nodes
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
