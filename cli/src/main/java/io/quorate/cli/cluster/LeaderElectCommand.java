package io.quorate.cli.cluster;

import io.quorate.client.Admin;
import io.quorate.client.LeaderChange;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate leader elect}. */
@Command(
    name = "elect",
    description = {
      "Starts an election in favor of NODE, or of the best candidate if NODE is omitted.",
      "Does nothing if NODE is already the leader. --timeout defaults to 10s.",
      "To list past leader changes, use `quorate election list`. To elect a leader among your own"
          + " processes, use `quorate elect`."
    },
    footer = {"", "Example:", "  quorate leader elect n2 --wait"})
final class LeaderElectCommand extends LeaderSubcommand {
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
