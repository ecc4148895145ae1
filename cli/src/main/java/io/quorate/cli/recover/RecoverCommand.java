package io.quorate.cli.recover;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** {@code quorate recover}. */
@Command(
    name = "recover",
    description = "Goes on when most of the voters are gone for good.",
    subcommands = {RecoverPlan.class, RecoverApply.class, RecoverVerify.class})
public final class RecoverCommand extends CommandGroup {}
