package io.quorate.cli.recover;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/**
 * Groups the {@code quorate recover} subcommands, which recover a cluster from a permanent loss of
 * quorum.
 */
@Command(
    name = "recover",
    description = "Recovers a cluster that has permanently lost a majority of its voters.",
    subcommands = {RecoverPlanCommand.class, RecoverApplyCommand.class, RecoverVerifyCommand.class})
public final class RecoverCommand extends CommandGroup {}
