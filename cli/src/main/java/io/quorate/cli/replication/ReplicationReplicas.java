package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code quorate replication replicas}. */
@Command(
    name = "replicas",
    description = {
      "Lists the replicas with their state, lag and estimated time to catch up.",
      "The state is connected, syncing, lagging or disconnected. A replica that lags too far behind"
          + " receives no reads."
    },
    footer = {
      "",
      "Examples:",
      "  quorate replication replicas",
      "  quorate replication replicas --check || echo 'look at the replicas'"
    })
final class ReplicationReplicas extends ClientCommand {
  @Option(
      names = "--check",
      description = "Exits with 3 if a replica is disconnected, unreachable, syncing or lagging.")
  private boolean check;

  @Override
  protected int run(QuorateClient client) {
    var replication = new Replication(client.admin().statusFromAllEndpoints());
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add(
                      "replicas",
                      replication.replicas().stream().map(ReplicationReplicas::json).toList())
                  .add("count", replication.replicas().size()));
    } else {
      output().text(table(replication).toString());
    }
    return check && !replication.isUpToDate() ? ExitCode.UNHEALTHY : ExitCode.OK;
  }

  private static Json.Fields json(NodeStatus replica) {
    var colon = replica.address().lastIndexOf(':');
    return Json.fields()
        .add("id", replica.nodeId())
        .add("name", replica.id())
        .add("host", replica.address().substring(0, Math.max(0, colon)))
        .add("port", colon < 0 ? null : Integer.valueOf(replica.address().substring(colon + 1)))
        .add("address", replica.address())
        .add("status", Replication.state(replica))
        .add("reachable", replica.reachable())
        .add("serves_reads", replica.servesReads())
        .add("lag_ms", Values.orNull(replica.lagMs()))
        .add("lag_operations", Values.orNull(replica.lagOperations()))
        .add("lag_bytes", Values.orNull(replica.lagBytes()))
        .add("catch_up_ms", Values.orNull(replica.catchUpMs()))
        .add("last_heartbeat", Values.seconds(replica.lastHeardMs()))
        .add("operations_synced", replica.reachable() ? replica.operations() : null)
        .add("offset", replica.reachable() ? replica.operations() : null)
        .add("bytes_sent", Values.orNull(replica.logBytesSent()))
        .add("reason", replica.reason());
  }

  private static Table table(Replication replication) {
    var table =
        new Table(
            "REPLICA", "STATUS", "READS", "LAG", "OPERATIONS", "BYTES", "CATCHES UP", "ADDRESS");
    for (var replica : replication.replicas()) {
      table.row(
          replica.id(),
          Replication.state(replica) + (replica.reachable() ? "" : ", unreachable"),
          replica.reachable() && replica.servesReads() ? "yes" : "no",
          Values.time(replica.lagMs()),
          Values.text(replica.lagOperations()),
          Values.text(replica.lagBytes()),
          Values.time(replica.catchUpMs()),
          replica.address());
    }
    return table;
  }
}
