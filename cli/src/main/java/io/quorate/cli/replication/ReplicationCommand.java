package io.quorate.cli.replication;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** Groups the {@code quorate replication} subcommands. */
@Command(
    name = "replication",
    description = "Monitors and manages replication.",
    subcommands = {
      ReplicationStatusCommand.class,
      ReplicationReplicasCommand.class,
      ReplicationStatsCommand.class,
      ReplicationConfigureCommand.class,
      ReplicationModeCommand.class,
      ReplicationPromoteCommand.class,
      ReplicationResyncCommand.class,
      ReplicationAutoFailoverCommand.class
    })
public final class ReplicationCommand extends CommandGroup {}
