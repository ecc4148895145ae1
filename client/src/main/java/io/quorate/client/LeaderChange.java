package io.quorate.client;

import java.time.Duration;

/**
 * Reports a completed leadership transfer. Immutable.
 *
 * @param leader the name of the new leader
 * @param previous the name of the previous leader
 * @param term the Raft term of the new leader
 * @param duration the duration of the transfer
 */
public record LeaderChange(String leader, String previous, long term, Duration duration) {}
