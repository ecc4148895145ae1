package io.quorate.server.ratis;

import io.quorate.server.raft.ElectionTimeout;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The Raft settings of a node. {@link RatisProperties} translates them to Ratis' configuration
 * keys.
 *
 * @param storage the directory for Raft logs; every UUID-named subdirectory is started as a group
 * @param bindHost the address on which the Ratis server listens
 * @param port the port for Raft traffic between nodes
 * @param electionTimeoutMin the minimum election timeout; a follower waits a random time between
 *     this and {@code electionTimeoutMax} before it starts an election
 * @param electionTimeoutLimit the highest value to which {@code electionTimeoutMax} adapts
 * @param heartbeatInterval the interval between the leader's heartbeats; less than half of the
 *     minimum election timeout
 * @param stepDownWait how long a leader that has lost its majority waits before it starts an
 *     election
 * @param appenderBytes the maximum size of one AppendEntries request; no entry is larger
 * @param compress whether to compress entries that are sent to other nodes
 */
public record RaftSettings(
    Path storage,
    String bindHost,
    int port,
    Duration electionTimeoutMin,
    Duration electionTimeoutMax,
    Duration electionTimeoutLimit,
    Duration heartbeatInterval,
    Duration requestTimeout,
    Duration stepDownWait,
    Duration slownessTimeout,
    long segmentBytes,
    long preallocatedBytes,
    int segmentCacheMax,
    long segmentCacheBytes,
    long appenderBytes,
    boolean compress) {
  /** Returns the configured election timeouts. */
  ElectionTimeout electionTimeout() {
    return new ElectionTimeout(
        electionTimeoutMin, electionTimeoutMax, ElectionTimeout.Reason.CONFIGURED);
  }
}
