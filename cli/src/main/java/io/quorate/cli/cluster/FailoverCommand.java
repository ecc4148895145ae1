package io.quorate.cli.cluster;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.ClusterStatus;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.UnavailableException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "failover",
    description = {
      "Replaces a failed primary by promoting a replica.",
      "The old primary becomes a replica when it returns. Exits with 5 if it still accepts writes,"
          + " or if the cluster has an elected leader; use `quorate leader step-down` then."
          + " --timeout defaults to 60s."
    },
    footer = {
      "",
      "Examples:",
      "  quorate failover --dry-run",
      "  quorate failover --to n2 --accept-loss"
    })
public final class FailoverCommand extends LeaderChangeCommand {
  @Option(
      names = "--accept-loss",
      description = "Proceeds even if acknowledged writes will or may be lost.")
  private boolean acceptLoss;

  @Override
  protected int run(QuorateClient client) {
    List<NodeStatus> nodes;
    try {
      var status = client.admin().statusFromAllEndpoints();
      requireFailedPrimary(client, status);
      nodes = status.nodes();
    } catch (UnavailableException e) {
      // A node whose Raft group is closed has no status, but can take part in a promotion.
      nodes = List.of();
    }
    promote(client, nodes, acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT);
    return ExitCode.OK;
  }

  private void requireFailedPrimary(QuorateClient client, ClusterStatus status) {
    var leader = status.leader().orElse("");
    if (electsLeader(status) && leader.isEmpty()) {
      throw CommandFailure.of(
          ExitCode.UNHEALTHY,
          "UNAVAILABLE",
          "the cluster has no leader, and will elect one automatically once a majority of the"
              + " voters is reachable; if the majority is lost permanently, run `quorate recover"
              + " quorum --dry-run`");
    }
    if (electsLeader(status)) {
      throw CommandFailure.refused(
          "%s is the elected leader, and is replaced automatically if it fails; to replace it now, run `quorate leader step-down%s`"
              .formatted(leader, targetOption()));
    }
    // A running primary that is cut off from the replicas cannot step down, so it may be forced
    // out.
    if (status.writable() && !(acceptLoss && plan(client).dataLossPossible())) {
      throw CommandFailure.refused(
          "the primary %s is running and accepts writes; to replace it, run `quorate leader step-down%s`, or stop it first if the replicas cannot reach it"
              .formatted(leader, targetOption()));
    }
  }
}
