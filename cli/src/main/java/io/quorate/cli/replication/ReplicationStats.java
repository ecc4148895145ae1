package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import picocli.CommandLine.Command;

/** Implements {@code quorate replication stats}. */
@Command(
    name = "stats",
    description = "Shows replication statistics since the primary started.",
    footer = {"", "Example:", "  quorate replication stats -o json"})
final class ReplicationStats extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var replication = new Replication(client.admin().statusFromAllEndpoints());
    var sent =
        replication.replicas().stream().mapToLong(node -> Math.max(0, node.logBytesSent())).sum();
    var stats =
        Json.fields()
            .add("role", "primary")
            .add("bytes_sent", sent)
            .add(
                "bytes_received",
                replication.primary().map(NodeStatus::logBytesReceived).orElse(null))
            .add("last_sync", Values.seconds(replication.max(NodeStatus::lastHeardMs).orElse(-1)))
            .add("operations_pending", Values.orNull(replication.max(NodeStatus::lagOperations)))
            .add("snapshot_size", Values.orNull(replication.max(NodeStatus::checkpointBytes)))
            .add("connected_replicas", replication.connected())
            .add("current_offset", replication.primary().map(NodeStatus::operations).orElse(null));
    if (output().json()) {
      output().document(stats);
    } else {
      var table = new Table("STATISTIC", "VALUE");
      stats.asMap().forEach((name, value) -> table.row(name, value == null ? "?" : value));
      output().text(table.toString());
    }
    return replication.primary().isPresent() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }
}
