package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code quorate replication promote}. */
@Command(
    name = "promote",
    description = {
      "Makes a replica the primary; the old primary becomes a replica, now or when it is back.",
      "Nothing is lost while the old primary answers, or enough replicas do."
    },
    footer = {
      "",
      "Examples:",
      "  quorate replication promote --node n2 --plan   says what it would cost",
      "  quorate replication promote --node n2"
    })
final class ReplicationPromote extends ClientCommand {
  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Name, id or address of the replica (default: the one that has most).")
  private String node = "";

  @Option(names = "--plan", description = "Only say what would happen.")
  private boolean plan;

  @Option(
      names = "--accept-loss",
      description = "Go on where acknowledged writes are lost, or may be.")
  private boolean acceptLoss;

  @Override
  protected int run(QuorateClient client) {
    var replication = client.replication();
    var promotion = replication.planPromotion(node);
    if (!plan) {
      PromotionOutput.announce(output(), promotion);
      promotion = replication.promote(node, acceptLoss);
    }
    PromotionOutput.print(output(), promotion);
    return ExitCode.DONE;
  }
}
