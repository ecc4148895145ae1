package io.quorate.client;

import java.time.Duration;

/**
 * Reports that the leader has begun to ignore its peers. Immutable.
 *
 * @param node the name of the isolated leader
 * @param term the Raft term in which it was the leader
 * @param duration how long the isolation lasts
 * @param maxDetectionTime how long the other voters may take to start an election, with their
 *     current election timeouts; a shorter isolation may end without an election
 */
public record LeaderIsolation(
    String node, long term, Duration duration, Duration maxDetectionTime) {}
