package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.json.Json;
import java.util.ArrayList;
import picocli.CommandLine.Command;

/** Implements {@code quorate node list}. */
@Command(
    name = "list",
    description =
        "Lists the members of the cluster. Use `quorate status` for their health and lag.",
    footer = {"", "Example:", "  quorate node list"})
final class NodeListCommand extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var status = client.admin().status();
    var table = new Table("NODE", "ADDRESS", "ROLE", "VOTER", "REACHABLE");
    var json = new ArrayList<Json.Fields>();
    for (var node : members(status)) {
      var role = NodeFormatter.role(status, node);
      table.row(
          node.name(),
          node.address(),
          role,
          node.voter() ? "yes" : "no",
          node.reachable() ? "yes" : "no");
      json.add(
          Json.fields()
              .add("id", node.name())
              .add("address", node.address())
              .add("role", role)
              .add("voter", node.voter())
              .add("reachable", node.reachable()));
    }
    if (output().json()) output().document(json);
    else output().text(table.toString());
    return ExitCode.OK;
  }
}
