package io.quorate.cli.replication;

import io.quorate.cli.ExitCode;
import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "promote",
    description = {
      "Promotes a replica to primary.",
      "The old primary becomes a replica, either immediately or when it rejoins. No writes are lost"
          + " if the old primary or enough replicas are reachable. --timeout defaults to 60s."
    },
    footer = {
      "",
      "Examples:",
      "  quorate replication promote --node n2 --dry-run   # show the impact first",
      "  quorate replication promote --node n2"
    })
final class ReplicationPromoteCommand extends PromotionSubcommand {
  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Name, ID or address of the replica (default: the most up-to-date replica).")
  private String node = "";

  @Option(names = "--dry-run", description = "Shows what would happen, without changing anything.")
  private boolean dryRun;

  @Option(
      names = "--accept-loss",
      description = "Proceeds even if acknowledged writes will or may be lost.")
  private boolean acceptLoss;

  @Override
  protected int run(QuorateClient client) {
    var replication = client.replication();
    var promotion = replication.planPromotion(node);
    if (dryRun) {
      print(promotion);
    } else {
      var dataLoss = acceptLoss ? DataLoss.ACCEPT : DataLoss.REJECT;
      execute(promotion, () -> replication.withTimeout(promotionTimeout()).promote(node, dataLoss));
    }
    return ExitCode.OK;
  }
}
