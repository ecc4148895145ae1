package io.quorate.server.raft;

import io.quorate.command.AppliedCommand;
import io.quorate.command.TermIndex;
import java.util.List;

/**
 * A log entry that has been committed and applied on this node, with the result of each of its
 * commands in order.
 *
 * @param applyStartNanos the {@link System#nanoTime} at which the engine started to apply the entry
 */
public record CommittedEntry(
    TermIndex position, List<AppliedCommand> results, long applyStartNanos) {}
