package io.quorate.cli.cluster;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.ClusterStatus;
import io.quorate.client.DataLoss;
import picocli.CommandLine.Command;

@Command(
    name = "switchover",
    description = {
      "Replaces a healthy leader or primary without losing writes, for example before maintenance.",
      "Transfers leadership if the cluster elects its leader, and promotes a replica otherwise."
          + " --timeout defaults to 10s for a transfer, and 60s for a promotion."
    },
    footer = {"", "Examples:", "  quorate switchover n2 --dry-run", "  quorate switchover n2"})
public final class SwitchoverCommand extends LeaderChangeCommand {
  @Override
  void checkWithoutLeader(ClusterStatus status) {
    throw CommandFailure.of(
        ExitCode.UNHEALTHY,
        "UNAVAILABLE",
        "a switchover requires a reachable leader or primary, but there is none; run `quorate"
            + " failover --dry-run` to see how to replace it");
  }

  @Override
  DataLoss dataLoss() {
    return DataLoss.REJECT;
  }
}
