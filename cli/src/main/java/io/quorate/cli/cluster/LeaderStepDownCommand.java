package io.quorate.cli.cluster;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.DataLoss;
import io.quorate.client.LeaderChange;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.harness.text.DurationFormat;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.text.TermFormat;
import java.time.Duration;
import picocli.CommandLine.Command;

@Command(
    name = "step-down",
    description = {
      "Hands leadership over to another node, for example before maintenance.",
      "Works in every mode, loses no writes, and prints how long writes were unavailable. An"
          + " elected leader transfers leadership, and an appointed primary promotes a replica."
          + " --timeout defaults to 10s for a transfer, and 60s for a promotion."
    },
    footer = {
      "",
      "Examples:",
      "  quorate leader step-down",
      "  quorate leader step-down --to n2 --dry-run"
    })
final class LeaderStepDownCommand extends LeaderChangeCommand {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    var status = client.admin().statusFromAllEndpoints();
    if (status.leader().isEmpty()) {
      throw CommandFailure.of(
          ExitCode.UNHEALTHY,
          "UNAVAILABLE",
          electsLeader(status)
              ? "the cluster has no leader that could step down; see `quorate status`"
              : "the primary is unreachable, so it cannot step down; to replace it, run `quorate failover%s --dry-run`"
                  .formatted(targetOption()));
    }
    if (!electsLeader(status)) promote(client, status.nodes(), DataLoss.REJECT);
    else if (dryRun) print(plan(client));
    else transfer(client.admin(), status);
    return ExitCode.OK;
  }

  /** Transfers leadership, and prints the result in the same form as that of a promotion. */
  private void transfer(Admin admin, ClusterStatus status) throws InterruptedException {
    var timeout = root().timeoutOr(DEFAULT_TIMEOUT);
    var start = System.nanoTime();
    var change =
        target.isEmpty()
            ? admin.withTimeout(timeout).stepDown()
            : admin.transferLeadership(target, timeout);
    var term = TermFormat.format(change.term());
    var unavailable = change.duration();
    var message = "%s is already the leader in %s".formatted(change.leader(), term);
    if (!change.leader().equals(change.previous())) {
      unavailable = awaitWritable(admin, change, start, timeout);
      message =
          "%s stepped down, and %s is now the leader in %s. Writes were unavailable for at most %d ms"
              .formatted(change.previous(), change.leader(), term, unavailable.toMillis());
    }
    var result = PromotionReply.newBuilder().setFrom(change.previous()).setTo(change.leader());
    result.setDone(true).setEpoch(status.epoch()).setUnavailableMs(unavailable.toMillis());
    if (output().json()) output().response(result.setMessage(message).build());
    else output().line(message + ".");
  }

  /**
   * Waits until the new leader or a later one accepts writes, which it usually does when the
   * transfer returns. Returns an upper bound on the time for which writes were unavailable.
   */
  private static Duration awaitWritable(
      Admin admin, LeaderChange change, long start, Duration timeout) throws InterruptedException {
    if (isWritable(admin, change)) return change.duration();
    while (System.nanoTime() - start < timeout.toNanos()) {
      Thread.sleep(POLL_INTERVAL);
      if (isWritable(admin, change)) return Duration.ofNanos(System.nanoTime() - start);
    }
    throw CommandFailure.of(
        ExitCode.UNKNOWN,
        "TIMEOUT",
        "%s was elected in %s, but the cluster is still not accepting writes after %s"
            .formatted(
                change.leader(), TermFormat.format(change.term()), DurationFormat.of(timeout)));
  }

  private static boolean isWritable(Admin admin, LeaderChange change) {
    try {
      var status = admin.statusFromAllEndpoints();
      return status.writable() && status.term() >= change.term();
    } catch (QuorateException e) {
      return false;
    }
  }
}
