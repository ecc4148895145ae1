package io.quorate.cli.recover;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.cli.replication.PromotionOutput;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;

/** {@code quorate recover plan}. */
@Command(
    name = "plan",
    description = {
      "Says who would go on, and what may be lost. Changes nothing.",
      "Lists up to 100 keys whose writes come into force, though they may not be acknowledged."
    },
    footer = {"", "Example:", "  quorate recover plan"})
final class RecoverPlan extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    PromotionOutput.print(output(), client.admin().planRecovery());
    if (!output().json()) {
      output()
          .line(
              "Writes that only missing members have cannot be known until those return: then"
                  + " `quorate rollback show` lists them by key.");
    }
    return ExitCode.DONE;
  }
}
