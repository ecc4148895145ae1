package io.quorate.cli.cluster;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** Groups the {@code quorate leader} subcommands. */
@Command(
    name = "leader",
    description = "Shows or changes the cluster's leader.",
    subcommands = {
      LeaderShowCommand.class,
      LeaderTransferCommand.class,
      LeaderStepDownCommand.class,
      LeaderElectCommand.class
    })
public final class LeaderCommand extends CommandGroup {}
