package io.quorate.server.raft;

import io.quorate.command.AppliedCommand;
import io.quorate.command.TermIndex;
import java.util.List;

/**
 * An entry that was committed and applied here, with the outcome of each of its commands in order.
 */
public record CommittedEntry(TermIndex position, List<AppliedCommand> results) {}
