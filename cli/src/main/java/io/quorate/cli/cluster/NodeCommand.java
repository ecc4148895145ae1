package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.client.Admin;
import io.quorate.client.MemberRole;
import io.quorate.client.MembershipChange;
import io.quorate.client.OkToStopResult;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.server.http.v1.MemberRoutes.NodeList;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Groups the {@code quorate node} subcommands, which manage cluster membership. */
@Command(
    name = "node",
    aliases = "member",
    description = "Manages cluster membership.",
    subcommands = {
      NodeCommand.NodeListCommand.class,
      NodeCommand.NodeAddCommand.class,
      NodeCommand.NodeRemoveCommand.class,
      NodeCommand.NodePromoteCommand.class,
      NodeCommand.NodeDemoteCommand.class,
      NodeCommand.NodeDrainCommand.class,
      NodeCommand.NodeUndrainCommand.class,
      NodeCommand.NodeOkToStopCommand.class
    })
public final class NodeCommand extends CommandGroup {

  @Command(
      name = "add",
      description = {
        "Adds a running node that has an empty data directory.",
        "The node joins as a learner. Unless --as learner is given, it becomes a voter once it has"
            + " caught up. A standby becomes a voter if the cluster elects its leader, and a"
            + " replica otherwise; start it with reads.weight 0 to keep reads away from it. A"
            + " witness must be started with node.role witness. --timeout defaults to 60s."
      },
      footer = {"", "Example:", "  quorate node add 10.0.0.4:7400 --as learner"})
  static final class NodeAddCommand extends MembershipSubcommand {
    @Parameters(paramLabel = "ADDRESS", description = "gRPC address of the node, as HOST:PORT.")
    private String address = "";

    @Option(
        names = "--as",
        paramLabel = "voter|learner|standby|witness",
        description = "Role of the node (default: voter).")
    private MemberRole role = MemberRole.VOTER;

    @Override
    MembershipChange change(Admin admin) {
      return admin.addNode(address, role);
    }
  }

  @Command(
      name = "remove",
      description = "Permanently removes a node from the cluster. --timeout defaults to 60s.",
      footer = {"", "Example:", "  quorate node remove n4"})
  static final class NodeRemoveCommand extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "Node to remove.")
    private String node = "";

    @Option(
        names = "--force",
        description =
            "Removes the node even if the safety check fails, accepting the loss that the check"
                + " reports.")
    private boolean force;

    @Override
    MembershipChange change(Admin admin) {
      return force ? admin.forceRemoveNode(node) : admin.removeNode(node);
    }
  }

  @Command(
      name = "promote",
      description = {
        "Promotes a learner to voter once it has caught up. --timeout defaults to 60s.",
        "To make a node the leader or primary, use `quorate switchover` or `quorate failover`."
      },
      footer = {"", "Example:", "  quorate node promote n4"})
  static final class NodePromoteCommand extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "Learner to promote.")
    private String node = "";

    @Override
    MembershipChange change(Admin admin) {
      return admin.promoteNode(node);
    }
  }

  @Command(
      name = "demote",
      description = "Demotes a voter to learner. --timeout defaults to 60s.",
      footer = {"", "Example:", "  quorate node demote n3"})
  static final class NodeDemoteCommand extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "Voter to demote.")
    private String node = "";

    @Override
    MembershipChange change(Admin admin) {
      return admin.demoteNode(node);
    }
  }

  /** Base class for drain and undrain, which copy no data and so use the global default timeout. */
  abstract static class DrainSubcommand extends MembershipSubcommand {
    @Override
    final Duration timeout() {
      return root().timeout();
    }
  }

  @Command(
      name = "drain",
      description =
          "Prepares a node for maintenance: transfers leadership away from it and prevents it from"
              + " becoming leader.",
      footer = {"", "Example:", "  quorate node drain n1"})
  static final class NodeDrainCommand extends DrainSubcommand {
    @Parameters(paramLabel = "NODE", description = "Node to drain.")
    private String node = "";

    @Override
    MembershipChange change(Admin admin) {
      return admin.drainNode(node);
    }
  }

  @Command(
      name = "undrain",
      description = "Allows a drained node to become leader again.",
      footer = {"", "Example:", "  quorate node undrain n1"})
  static final class NodeUndrainCommand extends DrainSubcommand {
    @Parameters(paramLabel = "NODE", description = "Drained node.")
    private String node = "";

    @Override
    MembershipChange change(Admin admin) {
      return admin.undrainNode(node);
    }
  }

  @Command(
      name = "list",
      description =
          "Lists the members of the cluster. Use `quorate status` for their health and lag.",
      footer = {"", "Example:", "  quorate node list"})
  static final class NodeListCommand extends ClientCommand {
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

  @Command(
      name = "ok-to-stop",
      description =
          "Checks whether a node can be stopped safely. Exits with 0 if so; otherwise exits with 5"
              + " and shows what would be lost or become unavailable.",
      footer = {
        "",
        "Example:",
        "  quorate node ok-to-stop n2 --explain && ssh n2 systemctl stop quorate"
      })
  static final class NodeOkToStopCommand extends ClientCommand {
    @Parameters(paramLabel = "NODE", description = "Node to check.")
    private String node = "";

    @Option(
        names = "--explain",
        description = "Shows the consequences even if the node can be stopped safely.")
    private boolean explain;

    @Override
    protected int run(QuorateClient client) {
      var result = client.admin().okToStop(node);
      if (output().json()) {
        output().response(lastReply(OkToStopReply.class));
      } else {
        print(result);
      }
      return result.ok() ? ExitCode.OK : ExitCode.REFUSED;
    }

    private void print(OkToStopResult result) {
      var reason = result.reason().isEmpty() ? "" : ": " + result.reason();
      output()
          .line(
              (result.ok() ? "yes, " + node + " may be stopped" : "NO, do not stop " + node)
                  + reason);
      if (explain || !result.ok()) {
        result.consequences().forEach(line -> output().line("  " + line));
        output().line("  voter failures tolerated afterward: " + result.failureToleranceAfter());
      }
    }
  }
}
