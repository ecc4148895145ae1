package io.quorate.cli.recover;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/** Implements {@code quorate recover verify}. */
@Command(
    name = "verify",
    description = {
      "Checks that the cluster accepts writes, and lists the members that have not rejoined.",
      "Exits with 3 if the cluster does not accept writes or a member is missing."
    },
    footer = {"", "Example:", "  quorate recover verify"})
final class RecoverVerifyCommand extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var status = client.admin().status();
    var missing = missing(status);
    var healthy = status.health().healthy();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("writable", status.writable())
                  .add("epoch", status.epoch())
                  .add("leader", status.leader().orElse(""))
                  .add("missing", missing));
    } else {
      output()
          .line(
              (status.writable()
                      ? "%s is the leader in epoch %d and accepts writes."
                          .formatted(status.leader().orElse(""), status.epoch())
                      : "The cluster does not accept writes: "
                          + status.health().reason().orElse("")
                          + ".")
                  + (missing.isEmpty()
                      ? " All members are running."
                      : " Missing members: " + String.join(", ", missing) + "."));
    }
    return healthy ? ExitCode.OK : ExitCode.UNHEALTHY;
  }

  private static List<String> missing(ClusterStatus status) {
    return status.nodes().stream()
        .filter(node -> !node.reachable() || node.state() != NodeStatus.State.RUNNING)
        .map(NodeStatus::name)
        .sorted()
        .collect(Collectors.toList());
  }
}
