package io.quorate.cli.cluster;

import io.quorate.client.Admin;
import io.quorate.client.LeaderChange;
import java.time.Duration;
import picocli.CommandLine.Command;

/** Implements {@code quorate leader step-down}. */
@Command(
    name = "step-down",
    description =
        "Transfers leadership to the best candidate among the voters. --timeout defaults to 10s.",
    footer = {"", "Example:", "  quorate leader step-down --wait"})
final class LeaderStepDownCommand extends LeaderSubcommand {
  @Override
  LeaderChange change(Admin admin, Duration timeout) {
    return admin.stepDown();
  }
}
