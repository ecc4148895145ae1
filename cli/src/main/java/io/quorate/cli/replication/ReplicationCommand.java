package io.quorate.cli.replication;

import io.quorate.cli.CommandGroup;
import picocli.CommandLine.Command;

/** {@code quorate replication}: the primary and its replicas. */
@Command(
    name = "replication",
    description = "The replicas, and how far they are behind.",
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
