package io.quorate.cli.cluster;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** Groups the {@code quorate mirror} subcommands. */
@Command(
    name = "mirror",
    description = "Manages mirrors, which are read-only nodes that are not members of the cluster.",
    subcommands = {MirrorListCommand.class, MirrorPromoteCommand.class})
public final class MirrorCommand extends CommandGroup {}
