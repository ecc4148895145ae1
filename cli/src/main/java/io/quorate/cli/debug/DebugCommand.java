package io.quorate.cli.debug;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

@Command(
    name = "debug",
    description = "Collects information for diagnosing a problem.",
    subcommands = DebugBundleCommand.class)
public final class DebugCommand extends CommandGroup {}
