package io.quorate.cli.replication;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** Groups the {@code quorate replication} subcommands. */
@Command(
    name = "replication",
    description = "Monitors and manages replication.",
    subcommands = {
      ReplicationStatus.class,
      ReplicationReplicas.class,
      ReplicationStats.class,
      ReplicationConfigure.class,
      ReplicationSetMode.class,
      ReplicationPromote.class,
      ReplicationResync.class,
      ReplicationAutoFailover.class
    })
public final class ReplicationCommand extends CommandGroup {}
