package io.quorate.cli.drill;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

@Command(
    name = "drill",
    description = "Measures the effect of a fault on clients, and checks recorded histories.",
    subcommands = {DrillRunCommand.class, DrillCheckCommand.class})
public final class DrillCommand extends CommandGroup {}
