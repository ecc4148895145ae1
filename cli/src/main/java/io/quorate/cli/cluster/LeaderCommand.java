package io.quorate.cli.cluster;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

@Command(
    name = "leader",
    description = "Makes the leader step down, causes an election, or lists past leader changes.",
    subcommands = {
      LeaderStepDownCommand.class,
      LeaderElectCommand.class,
      LeaderHistoryCommand.class
    })
public final class LeaderCommand extends CommandGroup {}
