package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.Admin;
import io.quorate.client.MemberRole;
import io.quorate.client.MembershipChange;
import io.quorate.client.OkToStopResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.ResyncStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.ResyncReply;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "node",
    description = "Adds, removes, drains, checks and repairs nodes.",
    subcommands = {
      NodeCommand.NodeAddCommand.class,
      NodeCommand.NodeRemoveCommand.class,
      NodeCommand.NodePromoteCommand.class,
      NodeCommand.NodeDemoteCommand.class,
      NodeCommand.NodeDrainCommand.class,
      NodeCommand.NodeUndrainCommand.class,
      NodeCommand.NodeOkToStopCommand.class,
      NodeHealthCommand.class,
      NodeCommand.NodeResyncCommand.class,
      NodeCompactCommand.class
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

  /** Base class for the commands that change an existing member. */
  abstract static class MemberSubcommand extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "Name of the member.")
    String node = "";
  }

  @Command(
      name = "remove",
      description = "Permanently removes a node from the cluster. --timeout defaults to 60s.",
      footer = {"", "Example:", "  quorate node remove n4"})
  static final class NodeRemoveCommand extends MemberSubcommand {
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
        "To make a node the leader or primary, use `quorate leader step-down --to NODE`."
      },
      footer = {"", "Example:", "  quorate node promote n4"})
  static final class NodePromoteCommand extends MemberSubcommand {
    @Override
    MembershipChange change(Admin admin) {
      return admin.promoteNode(node);
    }
  }

  @Command(
      name = "demote",
      description = "Demotes a voter to learner. --timeout defaults to 60s.",
      footer = {"", "Example:", "  quorate node demote n3"})
  static final class NodeDemoteCommand extends MemberSubcommand {
    @Override
    MembershipChange change(Admin admin) {
      return admin.demoteNode(node);
    }
  }

  /** Base class for drain and undrain, which copy no data and so use the global default timeout. */
  abstract static class DrainSubcommand extends MemberSubcommand {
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
    @Override
    MembershipChange change(Admin admin) {
      return admin.undrainNode(node);
    }
  }

  @Command(
      name = "resync",
      description = {
        "Replaces a node's data with a copy of the leader's data.",
        "Use this command to repair a node that has halted or whose data is suspect. A node that is"
            + " still serving continues to serve until the copy is complete.",
        "Exits with 5 if the node is the leader or has the only copy of the data."
      },
      footer = {"", "Example:", "  quorate node resync n2 && quorate scrub"})
  static final class NodeResyncCommand extends ClientCommand {
    private static final int POLL_INTERVAL_MS = 500;

    @Parameters(paramLabel = "NODE", description = "Node to resync.")
    private String node = "";

    @Override
    protected int run(QuorateClient client) throws InterruptedException {
      var resync = client.admin().startResync(node);
      output().note(node + ": " + resync.message());
      try (var progress = new ProgressLine(terminal(), "%,d bytes copied"::formatted)) {
        while (resync.state() == ResyncStatus.State.RUNNING) {
          progress.show(resync.bytesReceived());
          Thread.sleep(POLL_INTERVAL_MS);
          resync = client.admin().resyncStatus(node);
        }
      }
      if (resync.state() != ResyncStatus.State.DONE) {
        throw CommandFailure.failed(node + ": " + resync.message());
      }
      if (output().json()) {
        output().response(lastReply(ResyncReply.class));
      } else {
        output().line(node + ": " + resync.message());
      }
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
