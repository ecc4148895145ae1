package io.quorate.cli.cluster;

import io.quorate.cli.replication.PromotionSubcommand;
import io.quorate.client.ClusterStatus;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateClient;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Option;

/** Base class for {@code leader step-down} and {@code failover}, which name a successor. */
abstract class LeaderChangeCommand extends PromotionSubcommand {
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  @Option(
      names = "--to",
      paramLabel = "NODE",
      description = "Node that should take over (default: the best candidate).")
  String target = "";

  @Option(names = "--dry-run", description = "Shows what would happen, without changing anything.")
  boolean dryRun;

  /**
   * Returns whether the cluster chooses its leader by election. This is the case in consensus mode,
   * and in primary-replica mode with automatic failover.
   */
  static boolean electsLeader(ClusterStatus status) {
    return status.writeQuorum().map(ClusterStatus.WriteQuorum::autoFailover).orElse(true);
  }

  /** Returns the {@code --to} option as the user gave it, for advice to run another command. */
  final String targetOption() {
    return target.isEmpty() ? "" : " --to " + target;
  }

  /** Returns the plan of a promotion or, if the cluster has an elected leader, of a transfer. */
  final PromotionResult plan(QuorateClient client) {
    return client
        .replication()
        .withTimeout(root().timeoutOr(DEFAULT_TIMEOUT))
        .planPromotion(target);
  }

  /** Prints the plan, and carries it out unless this is a dry run. */
  final void promote(QuorateClient client, List<NodeStatus> nodes, DataLoss dataLoss) {
    var plan = plan(client);
    for (var node : nodes) {
      if (node.name().equals(plan.to()) && node.state() == NodeStatus.State.DRAINING) {
        // Unlike a note, this warning also appears in JSON mode.
        terminal()
            .err()
            .printf(
                "Warning: %1$s is drained for maintenance, but no other node can be promoted."
                    + " Choose another primary before you stop it, or run `quorate node undrain"
                    + " %1$s`.%n",
                plan.to());
      }
    }
    var replication = client.replication().withTimeout(promotionTimeout());
    if (dryRun) print(plan);
    else execute(plan, () -> replication.promote(target, dataLoss));
  }
}
