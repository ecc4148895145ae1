package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicaState;
import io.quorate.client.ReplicationStatus;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.server.http.v1.ClusterRoutes.ReplicationOverview;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = {
      "Shows the primary, and each replica's state, lag and estimated time to catch up.",
      "The state is connected, syncing, lagging, disconnected or halted. A replica that lags too"
          + " far behind or has reads.weight 0 receives no reads.",
      "Exits with 3 if there is no primary."
    },
    footer = {
      "",
      "Examples:",
      "  quorate replication status",
      "  quorate replication status --check || echo 'replication is degraded'"
    })
final class ReplicationStatusCommand extends ClientCommand {
  @Option(
      names = "--check",
      description =
          "Also exits with 3 if a replica is disconnected, halted, unreachable, syncing or"
              + " lagging.")
  private boolean check;

  @Option(
      names = "--stats",
      description = "Shows statistics since the primary started, instead of the replicas.")
  private boolean stats;

  @Override
  protected int run(QuorateClient client) {
    var cluster = client.admin().statusFromAllEndpoints();
    var replication = cluster.replication();
    var primary = replication.primary();
    if (output().json()) {
      output().response(ReplicationOverview.of(lastReply(ClusterStatus.class)));
    } else {
      output()
          .text(
              "%s\n%d of %d replicas connected, largest lag %s\n\n%s"
                  .formatted(
                      primary
                          .map(node -> "primary %s at %s".formatted(node.name(), node.address()))
                          .orElse("NO PRIMARY: " + cluster.health().reason().orElse("")),
                      replication.connectedReplicas(),
                      replication.replicas().size(),
                      format(replication.maxLag()),
                      stats ? statistics(replication) : table(replication.replicas())));
    }
    var passed = primary.isPresent() && (!check || replication.upToDate());
    return passed ? ExitCode.OK : ExitCode.UNHEALTHY;
  }

  private static Table statistics(ReplicationStatus replication) {
    var stats = replication.stats();
    var offset = replication.primary().map(node -> format(node.storage().operations()));
    return new Table("STATISTIC", "VALUE")
        .row("bytes_sent", stats.bytesSent())
        .row("bytes_received", stats.bytesReceived())
        .row("last_sync", stats.lastContact().map(Instant::toString).orElse("?"))
        .row("operations_pending", format(stats.operationsPending()))
        .row("snapshot_size", format(stats.snapshotBytes()))
        .row("current_offset", offset.orElse("?"));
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

  private static String format(OptionalLong count) {
    return count.isPresent() ? Long.toString(count.getAsLong()) : "?";
  }

  private static String format(Optional<Duration> time) {
    return time.map(Duration::toMillis)
        .map(ms -> ms < 10_000 ? ms + "ms" : ms / 1000 + "s")
        .orElse("?");
  }
}
