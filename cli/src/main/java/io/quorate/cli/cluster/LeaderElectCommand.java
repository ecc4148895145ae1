package io.quorate.cli.cluster;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.LeaderIsolation;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplicationMode;
import io.quorate.harness.text.DurationFormat;
import io.quorate.json.Json;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.server.api.InRange;
import io.quorate.text.TermFormat;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "elect",
    description = {
      "Causes an election, to test how the cluster and its clients handle a failed leader.",
      "The leader ignores its peers, so that they detect a failure and elect another. The command"
          + " prints the winner and how long writes were unavailable, or exits with 1 if there was"
          + " no election. The old leader rejoins automatically. --timeout defaults to 10s.",
      "For a planned handover, use `quorate leader step-down`. To measure the effect on clients,"
          + " use `quorate drill run leader-isolate`."
    },
    footer = {"", "Examples:", "  quorate leader elect", "  quorate leader elect --for 15s"})
final class LeaderElectCommand extends ElectionHistoryCommand {
  private static final long POLL_INTERVAL_MS = 100;

  @Option(
      names = "--for",
      paramLabel = "DURATION",
      description =
          "Length of the isolation, at most 1m (default: five times raft.election_timeout_limit,"
              + " and at least 5s).")
  @InRange(max = 60_000)
  private @Nullable Duration duration;

  @Option(names = "--no-wait", description = "Returns as soon as the leader is isolated.")
  private boolean noWait;

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    var admin = client.admin().withTimeout(root().timeoutOr(LeaderChangeCommand.DEFAULT_TIMEOUT));
    var start = System.nanoTime();
    var isolation = duration == null ? admin.isolateLeader() : admin.isolateLeader(duration);
    if (!output().json()) {
      output()
          .line(
              "%s, the leader in %s, ignores its peers for %s."
                  .formatted(
                      isolation.node(),
                      TermFormat.format(isolation.term()),
                      DurationFormat.of(isolation.duration())));
    } else if (noWait) {
      output().response(lastReply(IsolateLeaderReply.class));
    }
    if (isolation.duration().compareTo(isolation.maxDetectionTime()) < 0) {
      output()
          .note(
              "There may be no election, because the other voters can take up to %s to detect the failure."
                  .formatted(DurationFormat.of(isolation.maxDetectionTime())));
    }
    if (noWait) return ExitCode.OK;
    var status = awaitElection(admin, isolation);
    var elapsed = Duration.ofNanos(System.nanoTime() - start);
    print(isolation, status, measuredOutage(client, isolation, status), elapsed);
    return ExitCode.OK;
  }

  /**
   * Returns the outage that the new leader has recorded, unless it may have lasted longer: it took
   * several elections, or writes may have waited for the isolated node because of a sync quorum.
   */
  private Optional<Duration> measuredOutage(
      QuorateClient client, LeaderIsolation isolation, ClusterStatus status) {
    var since =
        elections(client, status, 2).stream().filter(it -> it.term() > isolation.term()).toList();
    var sync = status.writeQuorum().filter(quorum -> quorum.mode() == ReplicationMode.SYNC);
    return since.size() == 1 && since.getFirst().term() == status.term() && sync.isEmpty()
        ? since.getFirst().timing().unavailable()
        : Optional.empty();
  }

  private void print(
      LeaderIsolation isolation,
      ClusterStatus status,
      Optional<Duration> measured,
      Duration limit) {
    var leader = status.leader().orElse("");
    var unavailableMs = measured.orElse(limit).toMillis();
    if (output().json()) {
      var result = Json.fields().add("from", isolation.node()).add("to", leader);
      output().document(result.add("term", status.term()).add("unavailable_ms", unavailableMs));
    } else {
      var bound = measured.isPresent() ? "" : "at most ";
      output()
          .line(
              "%s won the election in %s. Writes were unavailable for %s%d ms."
                  .formatted(leader, TermFormat.format(status.term()), bound, unavailableMs));
    }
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
