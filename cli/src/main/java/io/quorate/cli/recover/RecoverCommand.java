package io.quorate.cli.recover;

import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.cli.cluster.RecoverFromMirrorCommand;
import io.quorate.cli.replication.PromotionSubcommand;
import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "recover",
    description =
        "Recovers from a lost majority, a lost cluster, or an entry that no node can apply.",
    subcommands = {
      RecoverCommand.RecoverQuorumCommand.class,
      RecoverFromMirrorCommand.class,
      RecoverSkipCommand.class
    })
public final class RecoverCommand extends CommandGroup {

  @Command(
      name = "quorum",
      description = {
        "Forces the reachable members to elect a leader, after a majority was lost permanently.",
        "First start every voter that can still be started: if a majority is available, no writes"
            + " are lost. Missing voters remain voters unless writes may be lost, and rejoin when"
            + " they return. --timeout defaults to 60s.",
        "Afterward, `quorate status --check` succeeds once all members have rejoined."
      },
      footer = {
        "",
        "Examples:",
        "  quorate recover quorum --dry-run",
        "  quorate recover quorum --accept-loss"
      })
  static final class RecoverQuorumCommand extends PromotionSubcommand {
    @Option(
        names = "--dry-run",
        description =
            "Shows which voters would result and what may be lost, without changing anything. Lists"
                + " up to 100 keys with writes that would take effect although they may never have"
                + " been acknowledged.")
    private boolean dryRun;

    @Option(
        names = "--accept-loss",
        description = "Accepts that writes stored only on the missing members may be lost.")
    private boolean acceptLoss;

    @Override
    protected int run(QuorateClient client) {
      var admin = client.admin();
      var plan = admin.planRecovery();
      if (!dryRun) {
        var dataLoss = acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT;
        execute(plan, () -> admin.withTimeout(promotionTimeout()).recover(dataLoss));
        return ExitCode.OK;
      }
      print(plan);
      if (!output().json()) {
        output()
            .line(
                "Writes stored only on the missing members cannot be identified until those members"
                    + " return; `quorate rollback show` then lists them by key.");
      }
      return ExitCode.OK;
    }
  }
}
