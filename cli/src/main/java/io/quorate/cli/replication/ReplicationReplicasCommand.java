package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicaState;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.server.http.v1.ClusterRoutes.ReplicationOverview;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "replicas",
    description = {
      "Lists the replicas with their state, lag and estimated time to catch up.",
      "The state is connected, syncing, lagging, disconnected or halted. A replica that lags too"
          + " far behind or has reads.weight 0 receives no reads."
    },
    footer = {
      "",
      "Examples:",
      "  quorate replication replicas",
      "  quorate replication replicas --check || echo 'replication is degraded'"
    })
final class ReplicationReplicasCommand extends ClientCommand {
  @Option(
      names = "--check",
      description =
          "Exits with 3 if a replica is disconnected, halted, unreachable, syncing or lagging.")
  private boolean check;

  @Override
  protected int run(QuorateClient client) {
    var replication = client.admin().statusFromAllEndpoints().replication();
    if (output().json()) {
      output().response(ReplicationOverview.of(lastReply(ClusterStatus.class)));
    } else {
      output().text(table(replication.replicas()).toString());
    }
    return check && !replication.upToDate() ? ExitCode.UNHEALTHY : ExitCode.OK;
  }

  private static Table table(List<NodeStatus> replicas) {
    var table =
        new Table(
            "REPLICA", "STATUS", "READS", "LAG", "OPERATIONS", "BYTES", "CATCHES UP", "ADDRESS");
    for (var replica : replicas) {
      var progress = replica.progress();
      table.row(
          replica.name(),
          capitalize(progress.state()) + (replica.reachable() ? "" : ", unreachable"),
          replica.reachable() && replica.receivesReads() ? "yes" : "no",
          format(progress.lag().time()),
          format(progress.lag().operations()),
          format(progress.lag().bytes()),
          format(progress.catchUp()),
          replica.address());
    }
    return table;
  }

  private static String capitalize(ReplicaState state) {
    return state.name().charAt(0) + state.toString().substring(1);
  }

  static String format(OptionalLong count) {
    return count.isPresent() ? Long.toString(count.getAsLong()) : "?";
  }

  static String format(Optional<Duration> time) {
    return time.map(Duration::toMillis)
        .map(ms -> ms < 10_000 ? ms + "ms" : ms / 1000 + "s")
        .orElse("?");
  }
}
