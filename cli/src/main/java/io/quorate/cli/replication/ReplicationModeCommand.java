package io.quorate.cli.replication;

import io.quorate.cli.ExitCode;
import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationMode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate replication mode}. */
@Command(
    name = "mode",
    description = {
      "Changes the replication mode of a running cluster, with or without automatic failover.",
      "Writes pause briefly. The new mode overrides replication.mode on every node."
    },
    footer = {
      "",
      "Examples:",
      "  quorate replication mode semi-sync",
      "  quorate replication mode sync --sync-quorum 2"
    })
final class ReplicationModeCommand extends PromotionSubcommand {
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
          "Number of replicas that must store each write in sync mode (default: unchanged, or 1).")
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
    print(client.replication().setMode(parseMode(), quorum, dataLoss));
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
