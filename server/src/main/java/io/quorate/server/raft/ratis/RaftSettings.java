package io.quorate.server.raft.ratis;

import java.nio.file.Path;
import java.time.Duration;

/**
 * What Ratis is told, in our words; {@link RatisProperties} translates.
 *
 * @param storage folder of the log; every UUID-named folder in it is started as a group
 * @param bindHost where Ratis' server port listens
 * @param port of Ratis between nodes
 * @param electionTimeoutMin and {@code Max}: a follower waits a random time between them before it
 *     campaigns
 * @param heartbeatInterval of the leader; below half of the minimum
 * @param stepDownWait how long a leader that lost its majority does not campaign
 * @param appenderBytes most bytes in one append; an entry is never larger
 * @param compress entries on their way to other nodes
 */
public record RaftSettings(
    Path storage,
    String bindHost,
    int port,
    Duration electionTimeoutMin,
    Duration electionTimeoutMax,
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
  Duration electionTimeoutMean() {
    return electionTimeoutMin.plus(electionTimeoutMax).dividedBy(2);
  }
}
