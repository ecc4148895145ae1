package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.Admin;
import io.quorate.client.MembershipChange;
import io.quorate.client.QuorateClient;
import io.quorate.proto.v1.MembershipReply;
import java.time.Duration;

/** Base class for commands that change the cluster's membership or a member's role. */
abstract class MembershipSubcommand extends ClientCommand {
  // The default timeout is long, because a new node may have to copy all data from the leader
  // before the membership change can complete.
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  abstract MembershipChange change(Admin admin);

  /** Returns the time limit for the change. */
  Duration timeout() {
    return root().timeoutOr(DEFAULT_TIMEOUT);
  }

  @Override
  protected final int run(QuorateClient client) {
    var change = change(client.admin().withTimeout(timeout()));
    if (output().json()) {
      output().response(lastReply(MembershipReply.class));
    } else {
      if (!change.message().isEmpty()) output().line(change.message());
      output()
          .line(
              "voters: %s; learners: %s; took %d ms"
                  .formatted(
                      names(change.voters()),
                      names(change.learners()),
                      change.duration().toMillis()));
      if (change.voters().size() < 3) output().line("The cluster cannot tolerate a voter failure.");
    }
    return ExitCode.OK;
  }

  private static String names(java.util.List<String> names) {
    return NodeFormatter.orNone(String.join(", ", names));
  }
}
