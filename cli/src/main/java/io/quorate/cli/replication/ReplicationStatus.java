package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import picocli.CommandLine.Command;

/** Implements {@code quorate replication status}. */
@Command(
    name = "status",
    description = {
      "Shows the primary, how many replicas are connected, and the largest lag.",
      "Exits with 3 if there is no primary."
    },
    footer = {"", "Example:", "  quorate replication status"})
final class ReplicationStatus extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var replication = new Replication(client.admin().statusFromAllEndpoints());
    var primary = replication.primary();
    var lag = replication.max(NodeStatus::lagMs);
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("enabled", !replication.replicas().isEmpty())
                  .add("mode", replication.cluster().mode())
                  .add("role", "primary")
                  .add("primary", primary.map(NodeStatus::id).orElse(null))
                  .add("primary_address", primary.map(NodeStatus::address).orElse(null))
                  .add("replicas", replication.replicas().size())
                  .add("connected_replicas", replication.connected())
                  .add("replication_lag_ms", Values.orNull(lag))
                  .add("current_offset", primary.map(NodeStatus::operations).orElse(null))
                  .add("writable", replication.cluster().writable())
                  .add("reason", replication.cluster().reason()));
    } else {
      output()
          .line(
              primary
                  .map(node -> "primary %s at %s".formatted(node.id(), node.address()))
                  .orElse("NO PRIMARY: " + replication.cluster().reason()));
      output()
          .line(
              "%d of %d replicas connected, largest lag %s"
                  .formatted(
                      replication.connected(),
                      replication.replicas().size(),
                      Values.time(lag.orElse(-1))));
    }
    return primary.isPresent() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }
}
