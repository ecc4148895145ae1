package io.quorate.cli.cluster;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.replication.PromotionSubcommand;
import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.DataLoss;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.proto.v1.PromotionReply;
import java.time.Duration;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Base class for the {@code failover} and {@code switchover} commands. If the cluster uses leader
 * elections, these commands transfer leadership. If the cluster has a manually chosen primary, they
 * promote a replica.
 */
abstract class LeaderChangeCommand extends PromotionSubcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  @Parameters(
      arity = "0..1",
      paramLabel = "NODE",
      description = "Node that should take over (default: the best candidate).")
  private String node = "";

  @Option(names = "--candidate", paramLabel = "NODE", description = "Same as the NODE argument.")
  private String candidate = "";

  @Option(names = "--dry-run", description = "Shows what would happen, without changing anything.")
  private boolean dryRun;

  /**
   * Called when the cluster has no reachable leader. Throws an exception if this command cannot
   * proceed in that situation.
   */
  abstract void checkWithoutLeader(ClusterStatus status);

  abstract DataLoss dataLoss();

  /**
   * Returns whether the cluster chooses its leader by election. This is the case in consensus mode,
   * and in primary-replica mode with automatic failover.
   */
  static boolean electsLeader(ClusterStatus status) {
    return status.writeQuorum().map(ClusterStatus.WriteQuorum::autoFailover).orElse(true);
  }

  @Override
  protected final int run(QuorateClient client) {
    if (!node.isEmpty() && !candidate.isEmpty()) {
      throw usage("specify either NODE or --candidate, not both");
    }
    var target = node.isEmpty() ? candidate : node;
    var timeout = root().timeoutOr(DEFAULT_TIMEOUT);
    var status = client.admin().status();
    if (status.leader().isEmpty()) checkWithoutLeader(status);
    var replication = client.replication().withTimeout(timeout);
    if (!electsLeader(status)) {
      var plan = replication.planPromotion(target);
      warnIfDrained(status, plan.to());
      if (dryRun) print(plan);
      else
        execute(
            plan, () -> replication.withTimeout(promotionTimeout()).promote(target, dataLoss()));
    } else if (dryRun) {
      planTransfer(status, target);
    } else {
      transfer(status, client.admin().withTimeout(timeout), target, timeout);
    }
    return ExitCode.OK;
  }

  /** Prints a warning to stderr, also in JSON mode, if a drained node is the last resort. */
  private void warnIfDrained(ClusterStatus status, String target) {
    if (isDrained(status, target)) {
      var warning =
          "Warning: %1$s is drained for maintenance, but no other node can be promoted. Choose another primary before you stop it, or run `quorate node undrain %1$s`."
              .formatted(target);
      terminal().err().println(warning);
    }
  }

  private static boolean isDrained(ClusterStatus status, String name) {
    return status.nodes().stream()
        .anyMatch(each -> each.name().equals(name) && each.state() == NodeStatus.State.DRAINING);
  }

  private void planTransfer(ClusterStatus status, String target) {
    var from = status.leader().orElse("");
    var name = target.isEmpty() ? status.successors().stream().findFirst().orElse("") : target;
    var to =
        status.nodes().stream()
            .filter(member -> member.name().equals(name) || member.id().equals(name))
            .filter(member -> member.voter() && member.reachable())
            .filter(member -> member.role() != NodeStatus.Role.WITNESS)
            .findFirst()
            .orElseThrow(
                () ->
                    CommandFailure.refused(
                        target.isEmpty()
                            ? "no other voter can become the leader"
                            : target + " is not a reachable voter that stores data"))
            .name();
    if (!to.equals(from) && isDrained(status, to)) {
      throw CommandFailure.refused(
          "%1$s is drained; choose another voter, or run `quorate node undrain %1$s`"
              .formatted(to));
    }
    var plan =
        to.equals(from)
            ? to + " is already the leader"
            : "%s will replace %s as the leader. No acknowledged writes will be lost"
                .formatted(to, from);
    print(status, PromotionReply.newBuilder().setFrom(from).setTo(to).setMessage(plan));
  }

  private void transfer(ClusterStatus status, Admin admin, String target, Duration timeout) {
    var change = target.isEmpty() ? admin.stepDown() : admin.transferLeadership(target, timeout);
    print(
        status,
        PromotionReply.newBuilder()
            .setFrom(change.previous())
            .setTo(change.leader())
            .setDone(true)
            .setUnavailableMs(change.duration().toMillis())
            .setMessage(LeaderSubcommand.describe(change)));
  }

  /** Prints the result of a leadership transfer in the same way as that of a promotion. */
  private void print(ClusterStatus status, PromotionReply.Builder result) {
    if (output().json()) output().response(result.setEpoch(status.epoch()).build());
    else output().line(result.getMessage() + ".");
  }
}
