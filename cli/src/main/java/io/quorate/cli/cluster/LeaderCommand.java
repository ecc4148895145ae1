package io.quorate.cli.cluster;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** {@code quorate leader}: who orders the writes. */
@Command(
    name = "leader",
    description = "The leader of the cluster.",
    subcommands = {LeaderShow.class, LeaderTransfer.class, LeaderStepDown.class, LeaderElect.class})
public final class LeaderCommand extends CommandGroup {}
