package io.quorate.cli.cluster;

import io.quorate.cli.CommandGroup;
import io.quorate.client.Admin;
import io.quorate.client.MembershipChange;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Groups the {@code quorate node} subcommands, which manage cluster membership. */
@Command(
    name = "node",
    description = "Manages cluster membership.",
    subcommands = {
      NodeCommand.Add.class,
      NodeCommand.Remove.class,
      NodeCommand.Promote.class,
      NodeCommand.Demote.class,
      NodeCommand.Drain.class,
      NodeOkToStop.class
    })
public final class NodeCommand extends CommandGroup {

  @Command(
      name = "add",
      description = {
        "Adds a running node that has an empty data directory.",
        "The node joins as a learner. Unless --as learner is given, it becomes a voter once it has"
            + " caught up. --timeout defaults to 60s."
      },
      footer = {"", "Example:", "  quorate node add 10.0.0.4:7400 --as learner"})
  static final class Add extends MembershipSubcommand {
    /** The roles that {@code --as} accepts. */
    enum Role {
      VOTER,
      LEARNER
    }

    @Parameters(paramLabel = "ADDRESS", description = "gRPC address of the node, as HOST:PORT.")
    private String address = "";

    @Option(
        names = "--as",
        paramLabel = "voter|learner",
        description = "Role of the node (default: voter).")
    private Role role = Role.VOTER;

    @Override
    MembershipChange change(Admin admin) {
      return admin.addNode(address, role.name().toLowerCase(Locale.ROOT));
    }
  }

  @Command(
      name = "remove",
      description = "Permanently removes a node from the cluster. --timeout defaults to 60s.",
      footer = {"", "Example:", "  quorate node remove n4"})
  static final class Remove extends MembershipSubcommand {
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
      return admin.removeNode(node, force);
    }
  }

  @Command(
      name = "promote",
      description = "Promotes a learner to voter once it has caught up. --timeout defaults to 60s.",
      footer = {"", "Example:", "  quorate node promote n4"})
  static final class Promote extends MembershipSubcommand {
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
  static final class Demote extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "Voter to demote.")
    private String node = "";

    @Override
    MembershipChange change(Admin admin) {
      return admin.demoteNode(node);
    }
  }

  @Command(
      name = "drain",
      description =
          "Prepares a node for maintenance: transfers leadership away from it and prevents it from"
              + " becoming leader.",
      footer = {"", "Examples:", "  quorate node drain n1", "  quorate node drain n1 --undo"})
  static final class Drain extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "Node to drain.")
    private String node = "";

    @Option(names = "--undo", description = "Allows the node to become leader again.")
    private boolean undo;

    @Override
    MembershipChange change(Admin admin) {
      return admin.drainNode(node, undo);
    }
  }
}
