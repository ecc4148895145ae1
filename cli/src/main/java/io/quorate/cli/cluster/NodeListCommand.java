package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.server.http.v1.MemberRoutes.NodeList;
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

    for (var node : members(status)) {

      table.row(
          node.name(),
          node.address(),
          NodeFormatter.role(status, node),
          node.voter() ? "yes" : "no",
          node.reachable() ? "yes" : "no");
    }
    if (output().json()) output().response(NodeList.of(lastReply(ClusterStatus.class)));
    else output().text(table.toString());
    return ExitCode.OK;
  }
}
