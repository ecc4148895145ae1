package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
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
    var stats =
        Json.fields()
            .add("role", "primary")
            .add("bytes_sent", replication.stats().bytesSent())
            .add("bytes_received", primary.map(node -> node.traffic().logBytesReceived()))
            .add("last_sync", replication.stats().lastContact().map(Instant::getEpochSecond))
            .add("operations_pending", replication.stats().operationsPending())
            .add("snapshot_size", replication.stats().snapshotBytes())
            .add("connected_replicas", replication.connectedReplicas())
            .add("current_offset", primary.map(node -> node.storage().operations()));
    if (output().json()) {
      output().document(stats);
    } else {
      var table = new Table("STATISTIC", "VALUE");
      stats.asMap().forEach((name, value) -> table.row(name, value == null ? "?" : value));
      output().text(table.toString());
    }
    return primary.isPresent() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }
}
