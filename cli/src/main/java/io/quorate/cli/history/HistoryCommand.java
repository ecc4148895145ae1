package io.quorate.cli.history;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** The {@code quorate history} command group, which works with recorded operation histories. */
@Command(
    name = "history",
    description = "Checks operation histories recorded by applications.",
    subcommands = HistoryCheckCommand.class)
public final class HistoryCommand extends CommandGroup {}
