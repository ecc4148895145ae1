package io.quorate.cli.cluster;

import io.quorate.cli.CommandGroup;
import io.quorate.client.Admin;
import io.quorate.client.LeaderChange;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "leader",
    description = "Shows or changes the cluster's leader.",
    subcommands = {
      LeaderShowCommand.class,
      LeaderCommand.LeaderTransferCommand.class,
      LeaderCommand.LeaderStepDownCommand.class,
      LeaderCommand.LeaderElectCommand.class,
      LeaderIsolateCommand.class
    })
public final class LeaderCommand extends CommandGroup {

  @Command(
      name = "transfer",
      description = "Transfers leadership to the given voter. --timeout defaults to 10s.",
      footer = {"", "Example:", "  quorate leader transfer n2 --wait"})
  static final class LeaderTransferCommand extends LeaderSubcommand {
    @Parameters(paramLabel = "NODE", description = "Voter to transfer leadership to.")
    private String node = "";

    @Override
    LeaderChange change(Admin admin, Duration timeout) {
      return admin.transferLeadership(node, timeout);
    }
  }

  @Command(
      name = "step-down",
      description =
          "Transfers leadership to the best candidate among the voters. --timeout defaults to 10s.",
      footer = {"", "Example:", "  quorate leader step-down --wait"})
  static final class LeaderStepDownCommand extends LeaderSubcommand {
    @Override
    LeaderChange change(Admin admin, Duration timeout) {
      return admin.stepDown();
    }
  }

  @Command(
      name = "elect",
      description = {
        "Starts an election in favor of NODE, or of the best candidate if NODE is omitted.",
        "Does nothing if NODE is already the leader. --timeout defaults to 10s.",
        "This is a planned leadership transfer. To make the voters detect a failure, use `quorate"
            + " leader isolate`.",
        "To list past leader changes, use `quorate election list`. To elect a leader among your own"
            + " processes, use `quorate elect`."
      },
      footer = {"", "Example:", "  quorate leader elect n2 --wait"})
  static final class LeaderElectCommand extends LeaderSubcommand {
    @Parameters(arity = "0..1", paramLabel = "NODE", description = "Node to elect.")
    private @Nullable String node;

    @Override
    LeaderChange change(Admin admin, Duration timeout) {
      if (node == null) return admin.stepDown();
      var status = admin.status();
      return status.isLeader(node)
          ? new LeaderChange(node, node, status.term(), Duration.ZERO)
          : admin.transferLeadership(node, timeout);
    }
  }
}
