package io.quorate.cli.recover;

import io.quorate.cli.ExitCode;
import io.quorate.cli.replication.PromotionSubcommand;
import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code quorate recover apply}. */
@Command(
    name = "apply",
    description = {
      "Forces the reachable members to continue without the missing ones, which rejoin as followers"
          + " when they return.",
      "First start every voter that can still be started: if a majority is available, no writes are"
          + " lost."
    },
    footer = {"", "Example:", "  quorate recover plan && quorate recover apply --accept-loss"})
final class RecoverApplyCommand extends PromotionSubcommand {
  @Option(
      names = "--accept-loss",
      description = "Accepts that writes stored only on the missing members may be lost.")
  private boolean acceptLoss;

  @Override
  protected int run(QuorateClient client) {
    var admin = client.admin();
    var dataLoss = acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT;
    execute(admin.planRecovery(), () -> admin.recover(dataLoss));
    return ExitCode.OK;
  }
}
