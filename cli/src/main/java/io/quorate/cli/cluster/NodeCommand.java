package io.quorate.cli.cluster;

import io.quorate.cli.CommandGroup;
import io.quorate.client.Admin;
import io.quorate.client.MembershipChange;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate node}: who belongs to the cluster. */
@Command(
    name = "node",
    description = "Members of the cluster.",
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
        "Adds a running, empty node. It learns first, and votes when it has caught up.",
        "--timeout is 60s by default."
      },
      footer = {"", "Example:", "  quorate node add 10.0.0.4:7400 --as learner"})
  static final class Add extends MembershipSubcommand {
    /** What a node may be added as. */
    enum As {
      VOTER,
      LEARNER
    }

    @Parameters(paramLabel = "ADDRESS", description = "Its gRPC address, HOST:PORT.")
    private String address = "";

    @Option(
        names = "--as",
        paramLabel = "voter|learner",
        description = "Role of the node (default: voter).")
    private As as = As.VOTER;

    @Override
    MembershipChange change(Admin admin) {
      return admin.addNode(address, as.name().toLowerCase(Locale.ROOT));
    }
  }

  @Command(
      name = "remove",
      description = "Removes a node from the cluster for good. --timeout is 60s by default.",
      footer = {"", "Example:", "  quorate node remove n4"})
  static final class Remove extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "The node.")
    private String node = "";

    @Option(
        names = "--force",
        description =
            "Removes the node even if the check refuses, and accepts the loss that it names.")
    private boolean force;

    @Override
    MembershipChange change(Admin admin) {
      return admin.removeNode(node, force);
    }
  }

  @Command(
      name = "promote",
      description = "Gives a learner a vote, when it has caught up. --timeout is 60s by default.",
      footer = {"", "Example:", "  quorate node promote n4"})
  static final class Promote extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "The learner.")
    private String node = "";

    @Override
    MembershipChange change(Admin admin) {
      return admin.promoteNode(node);
    }
  }

  @Command(
      name = "demote",
      description = "Makes a voter a learner. --timeout is 60s by default.",
      footer = {"", "Example:", "  quorate node demote n3"})
  static final class Demote extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "The voter.")
    private String node = "";

    @Override
    MembershipChange change(Admin admin) {
      return admin.demoteNode(node);
    }
  }

  @Command(
      name = "drain",
      description =
          "Hands the node's leadership over and keeps it from leading, before maintenance.",
      footer = {"", "Examples:", "  quorate node drain n1", "  quorate node drain n1 --undo"})
  static final class Drain extends MembershipSubcommand {
    @Parameters(paramLabel = "NODE", description = "The node.")
    private String node = "";

    @Option(names = "--undo", description = "Lets the node lead again.")
    private boolean undo;

    @Override
    MembershipChange change(Admin admin) {
      return admin.drainNode(node, undo);
    }
  }
}
