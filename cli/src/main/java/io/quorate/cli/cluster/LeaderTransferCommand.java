package io.quorate.cli.cluster;

import io.quorate.client.Admin;
import io.quorate.client.LeaderChange;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate leader transfer}. */
@Command(
    name = "transfer",
    description = "Transfers leadership to the given voter. --timeout defaults to 10s.",
    footer = {"", "Example:", "  quorate leader transfer n2 --wait"})
final class LeaderTransferCommand extends LeaderSubcommand {
  @Parameters(paramLabel = "NODE", description = "Voter to transfer leadership to.")
  private String node = "";

  @Override
  LeaderChange change(Admin admin, Duration timeout) {
    return admin.transferLeadership(node, timeout);
  }
}
