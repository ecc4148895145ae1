package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.Admin;
import io.quorate.client.LeaderChange;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.harness.text.DurationFormat;
import io.quorate.text.TermFormat;
import java.time.Duration;
import picocli.CommandLine.Option;

/** Base class for commands that change the leader. */
abstract class LeaderSubcommand extends ClientCommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_INTERVAL_MS = 20;

  @Option(names = "--wait", description = "Waits until the new leader accepts writes.")
  private boolean wait;

  /** Requests the leader change and returns its result. */
  abstract LeaderChange change(Admin admin, Duration timeout) throws InterruptedException;

  @Override
  protected final int run(QuorateClient client) throws InterruptedException {
    var timeout = root().timeoutOr(DEFAULT_TIMEOUT);
    var deadline = System.nanoTime() + timeout.toNanos();
    var change = change(client.admin().withTimeout(timeout), timeout);
    if (wait) awaitWritable(client.admin(), change, deadline, timeout);
    if (output().json()) {
      output()
          .response(
              io.quorate.proto.v1.LeaderChange.newBuilder()
                  .setLeader(change.leader())
                  .setPrevious(change.previous())
                  .setTerm(change.term())
                  .setDurationMs(change.duration().toMillis())
                  .build());
    } else {
      output().line(describe(change));
    }
    return ExitCode.OK;
  }

  static String describe(LeaderChange change) {
    var term = TermFormat.format(change.term());
    if (change.leader().equals(change.previous()) && change.duration().isZero()) {
      return "%s is already the leader in %s; no election was held"
          .formatted(change.leader(), term);
    }
    return "%s is the leader in %s (previous leader: %s; took %d ms)"
        .formatted(
            change.leader(),
            term,
            NodeFormatter.orNone(change.previous()),
            change.duration().toMillis());
  }

  private static void awaitWritable(
      Admin admin, LeaderChange change, long deadline, Duration timeout)
      throws InterruptedException {
    while (!isWritable(admin, change)) {
      if (System.nanoTime() >= deadline) {
        throw CommandFailure.of(
            ExitCode.UNKNOWN,
            "TIMEOUT",
            "%s was elected in %s, but the cluster is still not accepting writes after %s"
                .formatted(
                    change.leader(), TermFormat.format(change.term()), DurationFormat.of(timeout)));
      }
      Thread.sleep(POLL_INTERVAL_MS);
    }
  }

  // Returns whether the cluster accepts writes in the new leader's term or a later term. A later
  // term also counts, because it means that the requested leader change succeeded and another
  // election followed.
  private static boolean isWritable(Admin admin, LeaderChange change) {
    try {
      var status = admin.status();
      return status.writable() && status.term() >= change.term();
    } catch (QuorateException e) {
      return false;
    }
  }
}
