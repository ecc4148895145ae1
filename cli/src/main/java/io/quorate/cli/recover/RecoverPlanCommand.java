package io.quorate.cli.recover;

import io.quorate.cli.ExitCode;
import io.quorate.cli.replication.PromotionSubcommand;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;

/** Implements {@code quorate recover plan}. */
@Command(
    name = "plan",
    description = {
      "Shows which members would continue and what may be lost, without changing anything.",
      "Lists up to 100 keys with writes that would take effect although they may never have been"
          + " acknowledged."
    },
    footer = {"", "Example:", "  quorate recover plan"})
final class RecoverPlanCommand extends PromotionSubcommand {
  @Override
  protected int run(QuorateClient client) {
    print(client.admin().planRecovery());
    if (!output().json()) {
      output()
          .line(
              "Writes stored only on the missing members cannot be identified until those members"
                  + " return; `quorate rollback show` then lists them by key.");
    }
    return ExitCode.OK;
  }
}
