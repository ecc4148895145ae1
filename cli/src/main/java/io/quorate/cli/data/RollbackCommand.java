package io.quorate.cli.data;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/**
 * Groups the {@code quorate rollback} subcommands, which inspect and replay writes that were rolled
 * back in a failover.
 */
@Command(
    name = "rollback",
    description = "Inspects and replays writes that were rolled back.",
    subcommands = {
      RollbackListCommand.class,
      RollbackShowCommand.class,
      RollbackReplayCommand.class
    })
public final class RollbackCommand extends CommandGroup {}
