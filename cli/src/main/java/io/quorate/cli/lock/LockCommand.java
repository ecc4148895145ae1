package io.quorate.cli.lock;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.data.LockListCommand;
import picocli.CommandLine.Command;

@Command(
    name = "lock",
    description = "Holds and lists distributed locks, including the leadership of an application.",
    subcommands = {LockRunCommand.class, LockCampaignCommand.class, LockListCommand.class})
public final class LockCommand extends CommandGroup {}
