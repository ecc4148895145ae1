package io.quorate.cli.replication;

import static io.quorate.cli.replication.ReplicationReplicasCommand.format;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterStatus;
import java.time.Instant;
import picocli.CommandLine.Command;

/** Implements {@code quorate replication stats}. */
@Command(
    name = "stats",
    description = "Shows replication statistics since the primary started.",
    footer = {"", "Example:", "  quorate replication stats -o json"})
final class ReplicationStatsCommand extends ClientCommand {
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
          "current_offset", primary.map(node -> "" + node.storage().operations()).orElse("?"));
      output().text(table.toString());
    }
    return primary.isPresent() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }
}
