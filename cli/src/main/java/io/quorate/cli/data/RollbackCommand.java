package io.quorate.cli.data;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** {@code quorate rollback}. */
@Command(
    name = "rollback",
    description = "Writes that a node had and its cluster went on without: which, and back again.",
    subcommands = {RollbackList.class, RollbackShow.class, RollbackReplay.class})
public final class RollbackCommand extends CommandGroup {}
