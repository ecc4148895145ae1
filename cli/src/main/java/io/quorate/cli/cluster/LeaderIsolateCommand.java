package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.DurationConverter;
import io.quorate.cli.ExitCode;
import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.LeaderIsolation;
import io.quorate.client.QuorateClient;
import io.quorate.harness.text.DurationFormat;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.text.TermFormat;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code quorate leader isolate}, which causes an unplanned election. */
@Command(
    name = "isolate",
    description = {
      "Makes the leader ignore its peers, so that they detect a failure and hold an election.",
      "Writes are unavailable until then. The node resumes automatically. --timeout defaults to"
          + " 10s.",
      "To measure the effect on clients, use `quorate drill run leader-isolate`."
    },
    footer = {"", "Example:", "  quorate leader isolate --for 15s --wait"})
final class LeaderIsolateCommand extends ClientCommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_INTERVAL_MS = 100;

  @Option(
      names = "--for",
      converter = DurationConverter.class,
      paramLabel = "DURATION",
      description =
          "Length of the isolation, at most 1m (default: five times raft.election_timeout_limit,"
              + " and at least 5s).")
  private @Nullable Duration duration;

  @Option(
      names = "--wait",
      description = "Waits until a new leader accepts writes, and fails if none is elected.")
  private boolean wait;

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    var admin = client.admin().withTimeout(root().timeoutOr(DEFAULT_TIMEOUT));
    var isolation = duration == null ? admin.isolateLeader() : admin.isolateLeader(duration);
    if (output().json()) {
      output().response(lastReply(IsolateLeaderReply.class));
    } else {
      output()
          .line(
              "%s, the leader in %s, ignores its peers for %s"
                  .formatted(
                      isolation.node(),
                      TermFormat.format(isolation.term()),
                      DurationFormat.of(isolation.duration())));
    }
    if (isolation.duration().compareTo(isolation.maxDetectionTime()) < 0) {
      output()
          .note(
              "There may be no election, because the other voters can take up to %s to detect the failure."
                  .formatted(DurationFormat.of(isolation.maxDetectionTime())));
    }
    if (wait) {
      var status = awaitElection(admin, isolation);
      if (!output().json()) {
        var leader = status.leader().orElse("");
        output().line(leader + " is the leader in " + TermFormat.format(status.term()));
      }
    }
    return ExitCode.OK;
  }

  private static ClusterStatus awaitElection(Admin admin, LeaderIsolation isolation)
      throws InterruptedException {
    var limit = isolation.duration().plus(isolation.maxDetectionTime());
    var deadline = System.nanoTime() + limit.toNanos();
    while (System.nanoTime() - deadline < 0) {
      // The isolated node cannot report the election, so ask all of them.
      var status = admin.statusFromAllEndpoints();
      if (status.writable() && status.term() > isolation.term()) return status;
      Thread.sleep(POLL_INTERVAL_MS);
    }
    throw CommandFailure.failed(
        "the isolation has ended without a completed election; check `quorate status`, and"
            + " retry with a longer --for");
  }
}
