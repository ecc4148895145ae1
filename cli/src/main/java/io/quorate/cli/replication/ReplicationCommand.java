package io.quorate.cli.replication;

import static io.quorate.cli.replication.ReplicationReplicasCommand.format;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationMode;
import io.quorate.client.ResyncStatus;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.server.http.v1.ClusterRoutes.ReplicationOverview;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "replication",
    description = "Monitors and manages replication.",
    subcommands = {
      ReplicationCommand.ReplicationStatusCommand.class,
      ReplicationReplicasCommand.class,
      ReplicationCommand.ReplicationStatsCommand.class,
      ReplicationConfigureCommand.class,
      ReplicationCommand.ReplicationModeCommand.class,
      ReplicationPromoteCommand.class,
      ReplicationCommand.ReplicationResyncCommand.class,
      ReplicationCommand.ReplicationAutoFailoverCommand.class
    })
public final class ReplicationCommand extends CommandGroup {

  @Command(
      name = "status",
      description = {
        "Shows the primary, how many replicas are connected, and the largest lag.",
        "Exits with 3 if there is no primary."
      },
      footer = {"", "Example:", "  quorate replication status"})
  static final class ReplicationStatusCommand extends ClientCommand {
    @Override
    protected int run(QuorateClient client) {
      var cluster = client.admin().statusFromAllEndpoints();
      var replication = cluster.replication();
      var primary = replication.primary();
      var reason = cluster.health().reason().orElse("");
      if (output().json()) {
        output().response(ReplicationOverview.of(lastReply(ClusterStatus.class)));
      } else {
        output()
            .line(
                primary
                    .map(node -> "primary %s at %s".formatted(node.name(), node.address()))
                    .orElse("NO PRIMARY: " + reason));
        output()
            .line(
                "%d of %d replicas connected, largest lag %s"
                    .formatted(
                        replication.connectedReplicas(),
                        replication.replicas().size(),
                        ReplicationReplicasCommand.format(replication.maxLag())));
      }
      return primary.isPresent() ? ExitCode.OK : ExitCode.UNHEALTHY;
    }
  }

  @Command(
      name = "stats",
      description = "Shows replication statistics since the primary started.",
      footer = {"", "Example:", "  quorate replication stats -o json"})
  static final class ReplicationStatsCommand extends ClientCommand {
    @Override
    protected int run(QuorateClient client) {
      var replication = client.admin().statusFromAllEndpoints().replication();
      var primary = replication.primary();
      if (output().json()) {
        output().response(lastReply(ClusterStatus.class).getSummary());
      } else {
        var stats = replication.stats();
        var table = new Table("STATISTIC", "VALUE");
        table.row("bytes_sent", stats.bytesSent());
        table.row("bytes_received", stats.bytesReceived());
        table.row("last_sync", stats.lastContact().map(Instant::toString).orElse("?"));
        table.row("operations_pending", format(stats.operationsPending()));
        table.row("snapshot_size", format(stats.snapshotBytes()));
        table.row("connected_replicas", replication.connectedReplicas());
        table.row(
            "current_offset", primary.map(node -> format(node.storage().operations())).orElse("?"));
        output().text(table.toString());
      }
      return primary.isPresent() ? ExitCode.OK : ExitCode.UNHEALTHY;
    }
  }

  @Command(
      name = "mode",
      description = {
        "Changes the replication mode of a running cluster, with or without automatic failover.",
        "Writes pause briefly. The new mode overrides replication.mode on every node."
            + " --timeout defaults to 60s."
      },
      footer = {
        "",
        "Examples:",
        "  quorate replication mode semi-sync",
        "  quorate replication mode sync --sync-quorum 2"
      })
  static final class ReplicationModeCommand extends PromotionSubcommand {
    @Parameters(
        paramLabel = "async|semi-sync|sync",
        description =
            "New mode. A write waits for no replica (async), one replica (semi-sync), or the sync"
                + " quorum (sync).")
    private String mode = "";

    @Option(
        names = "--sync-quorum",
        paramLabel = "N",
        description =
            "Number of replicas that must store each write in sync mode (default: unchanged, or"
                + " 1).")
    private @Nullable Integer syncQuorum;

    @Option(
        names = "--accept-loss",
        description = "Proceeds even if an unreachable replica may have been promoted.")
    private boolean acceptLoss;

    @Override
    protected int run(QuorateClient client) {
      if (syncQuorum != null && syncQuorum < 1) {
        throw usage("--sync-quorum must be at least 1; found " + syncQuorum);
      }
      var quorum = syncQuorum == null ? 0 : syncQuorum;
      var dataLoss = acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT;
      print(
          client
              .replication()
              .withTimeout(promotionTimeout())
              .setMode(parseMode(), quorum, dataLoss));
      return ExitCode.OK;
    }

    private ReplicationMode parseMode() {
      return switch (mode) {
        case "async" -> ReplicationMode.ASYNC;
        case "semi-sync" -> ReplicationMode.SEMI_SYNC;
        case "sync" -> ReplicationMode.SYNC;
        default -> throw usage("mode must be async, semi-sync or sync; found \"" + mode + "\"");
      };
    }
  }

  @Command(
      name = "resync",
      description = {
        "Replaces a node's data with a copy of the leader's data.",
        "Use this command to repair a node that has halted or whose data is suspect. A node that is"
            + " still serving continues to serve until the copy is complete.",
        "Exits with 5 if the node is the leader or has the only copy of the data."
      },
      footer = {"", "Example:", "  quorate replication resync n2 && quorate scrub"})
  static final class ReplicationResyncCommand extends ClientCommand {
    private static final int POLL_INTERVAL_MS = 500;

    @Parameters(paramLabel = "NODE", description = "Node to resync.")
    private String node = "";

    @Override
    protected int run(QuorateClient client) throws InterruptedException {
      var resync = client.admin().startResync(node);
      output().note(node + ": " + resync.message());
      try (var progress = new ProgressLine(terminal(), "%,d bytes copied"::formatted)) {
        while (resync.state() == ResyncStatus.State.RUNNING) {
          progress.show(resync.bytesReceived());
          Thread.sleep(POLL_INTERVAL_MS);
          resync = client.admin().resyncStatus(node);
        }
      }
      if (resync.state() != ResyncStatus.State.DONE) {
        throw CommandFailure.failed(node + ": " + resync.message());
      }
      if (output().json()) {
        output().response(lastReply(ResyncReply.class));
      } else {
        output().line(node + ": " + resync.message());
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "auto-failover",
      description = {
        "Turns automatic failover on or off.",
        "on: the members elect a leader, and automatically elect a new one if it fails.",
        "off: the current leader remains the primary until you run `quorate switchover` or"
            + " `quorate failover`.",
        "Changing this setting loses no writes. Automatic failover requires three reachable"
            + " members. --timeout defaults to 60s."
      },
      footer = {"", "Example:", "  quorate replication auto-failover on"})
  static final class ReplicationAutoFailoverCommand extends PromotionSubcommand {
    /** The accepted arguments, {@code on} and {@code off}. */
    enum Switch {
      ON,
      OFF
    }

    @Parameters(paramLabel = "on|off", description = "Whether to enable automatic failover.")
    private Switch setting = Switch.ON;

    @Override
    protected int run(QuorateClient client) {
      print(
          client
              .replication()
              .withTimeout(promotionTimeout())
              .setAutoFailover(setting == Switch.ON));
      return ExitCode.OK;
    }
  }
}
