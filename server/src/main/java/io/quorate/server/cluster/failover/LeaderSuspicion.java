package io.quorate.server.cluster.failover;

import io.quorate.command.TermIndex;

/**
 * A voter's report that the leader of a term has failed or resigned.
 *
 * @param from the voter's peer ID
 * @param leader the leader's peer ID
 * @param last the last entry in the voter's log
 * @param priority the voter's election priority; lower values are preferred
 * @param resigned true if the leader announced its resignation, false if its process exited
 */
record LeaderSuspicion(
    String from, String leader, long term, TermIndex last, int priority, boolean resigned) {}
