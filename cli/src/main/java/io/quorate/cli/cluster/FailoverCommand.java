package io.quorate.cli.cluster;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.ClusterStatus;
import io.quorate.client.DataLoss;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "failover",
    description = {
      "Replaces the primary, even if it is unreachable, by promoting a replica.",
      "In consensus mode or with automatic failover, the cluster replaces a failed leader"
          + " automatically, so this command only transfers leadership, as switchover does."
          + " --timeout defaults to 10s for a transfer, and 60s for a promotion."
    },
    footer = {
      "",
      "Examples:",
      "  quorate failover --dry-run",
      "  quorate failover n2 --accept-loss"
    })
public final class FailoverCommand extends LeaderChangeCommand {
  @Option(
      names = "--accept-loss",
      description = "Proceeds even if acknowledged writes will or may be lost.")
  private boolean acceptLoss;

  @Override
  void checkWithoutLeader(ClusterStatus status) {
    if (electsLeader(status)) {
      throw CommandFailure.of(
          ExitCode.UNHEALTHY,
          "UNAVAILABLE",
          "the cluster has no leader, and will elect one automatically once a majority of the"
              + " voters is reachable; if the majority is lost permanently, run `quorate recover"
              + " plan`");
    }
  }

  @Override
  DataLoss dataLoss() {
    return acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT;
  }
}
