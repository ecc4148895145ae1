package io.quorate.cli.replication;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationMode;
import io.quorate.server.api.InRange;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "replication",
    description = "Shows the replicas' lag, and changes the replication mode.",
    subcommands = {
      ReplicationStatusCommand.class,
      ReplicationConfigureCommand.class,
      ReplicationCommand.ReplicationModeCommand.class,
      ReplicationCommand.ReplicationAutoFailoverCommand.class
    })
public final class ReplicationCommand extends CommandGroup {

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
    @InRange(max = 30)
    private @Nullable Integer syncQuorum;

    @Option(
        names = "--accept-loss",
        description = "Proceeds even if an unreachable replica may have been promoted.")
    private boolean acceptLoss;

    @Override
    protected int run(QuorateClient client) {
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
      name = "auto-failover",
      description = {
        "Turns automatic failover on or off.",
        "on: the members elect a leader, and automatically elect a new one if it fails.",
        "off: the current leader remains the primary until you run `quorate leader step-down`"
            + " or `quorate failover`.",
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
