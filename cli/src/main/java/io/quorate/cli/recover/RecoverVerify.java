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

/** {@code quorate recover verify}. */
@Command(
    name = "verify",
    description = {
      "Whether the cluster takes writes, and which members still have to come back.",
      "Exit code 3 while something is missing."
    },
    footer = {"", "Example:", "  quorate recover verify"})
final class RecoverVerify extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var status = client.admin().status();
    var missing = missing(status);
    var whole = status.writable() && missing.isEmpty();
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("writable", status.writable())
                  .add("epoch", status.epoch())
                  .add("leader", status.leader())
                  .add("missing", missing));
    } else {
      output()
          .line(
              (status.writable()
                      ? "%s leads in epoch %d, and writes are taken."
                          .formatted(status.leader(), status.epoch())
                      : "No writes are taken: " + status.reason() + ".")
                  + (missing.isEmpty()
                      ? " All members follow."
                      : " Not back: " + String.join(", ", missing) + "."));
    }
    return whole ? ExitCode.DONE : ExitCode.UNHEALTHY;
  }

  private static List<String> missing(ClusterStatus status) {
    return status.nodes().stream()
        .filter(node -> !node.reachable() || !node.state().equals("running"))
        .map(NodeStatus::id)
        .sorted()
        .collect(Collectors.toList());
  }
}
