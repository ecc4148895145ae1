package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.server.http.v1.ClusterRoutes.ReplicationOverview;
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
      output().response(ReplicationOverview.of(lastReply(ClusterStatus.class)));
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
