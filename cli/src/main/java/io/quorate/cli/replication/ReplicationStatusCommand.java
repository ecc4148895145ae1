package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import java.time.Duration;
import picocli.CommandLine.Command;

/** Implements {@code quorate replication status}. */
@Command(
    name = "status",
    description = {
      "Shows the primary, how many replicas are connected, and the largest lag.",
      "Exits with 3 if there is no primary."
    },
    footer = {"", "Example:", "  quorate replication status"})
final class ReplicationStatusCommand extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var cluster = client.admin().statusFromAllEndpoints();
    var replication = cluster.replication();
    var primary = replication.primary();
    var reason = cluster.health().reason().orElse("");
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("enabled", !replication.replicas().isEmpty())
                  .add("mode", cluster.mode())
                  .add("role", "primary")
                  .add("primary", primary.map(NodeStatus::name))
                  .add("primary_address", primary.map(NodeStatus::address))
                  .add("replicas", replication.replicas().size())
                  .add("connected_replicas", replication.connectedReplicas())
                  .add("replication_lag_ms", replication.maxLag().map(Duration::toMillis))
                  .add("current_offset", primary.map(node -> node.storage().operations()))
                  .add("writable", cluster.writable())
                  .add("reason", reason));
    } else {
      output()
          .line(
              primary
                  .map(node -> "primary %s at %s".formatted(node.name(), node.address()))
                  .orElse("NO PRIMARY: " + reason));
      output()
          .line(
              "%d of %d replicas connected, largest lag %s"
                  .formatted(
                      replication.connectedReplicas(),
                      replication.replicas().size(),
                      ReplicationReplicasCommand.format(replication.maxLag())));
    }
    return primary.isPresent() ? ExitCode.OK : ExitCode.UNHEALTHY;
  }
}
