package io.quorate.cli.recover;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.replication.PromotionOutput;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code quorate recover apply}. */
@Command(
    name = "apply",
    description = {
      "The members that answer go on without the others, which follow when they are back.",
      "Start every voter that can still be started first: with a majority nothing is lost."
    },
    footer = {"", "Example:", "  quorate recover plan && quorate recover apply --accept-loss"})
final class RecoverApply extends ClientCommand {
  @Option(
      names = "--accept-loss",
      description = "Writes that only the missing members have may be lost.")
  private boolean acceptLoss;

  @Override
  protected int run(QuorateClient client) {
    PromotionOutput.announce(output(), client.admin().planRecovery());
    PromotionOutput.print(output(), client.admin().recover(acceptLoss));
    return ExitCode.DONE;
  }
}
