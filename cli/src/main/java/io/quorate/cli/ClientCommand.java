package io.quorate.cli;

import io.quorate.client.ClusterStatus;
import io.quorate.client.Consistency;
import io.quorate.client.ErrorCode;
import io.quorate.client.NodeStatus;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.util.List;

/**
 * Base class for commands that connect to the cluster. Opens a client, runs the command, and closes
 * the client.
 */
public abstract class ClientCommand extends Subcommand {
  /**
   * Runs the command and returns its exit code. Each client call is limited by {@code --timeout}.
   */
  protected abstract int run(QuorateClient client) throws Exception;

  @Override
  public final Integer call() throws Exception {
    try (var client = connect()) {
      try {
        return run(client);
      } catch (QuorateException | CommandFailure e) {
        var cause = e instanceof CommandFailure ? e.getCause() : e;
        if (cause instanceof QuorateException failure && reachedNoNode(client, failure)) {
          throw CommandFailure.unreachable(root().endpoints(), failure);
        }
        if (!(cause instanceof QuorateException failure && isLevelRefused(client, failure))) {
          throw e;
        }
      }
    }
    // Reads without --consistency are eventually consistent on a file-based replica.
    try (var client = connect(root -> root.clientBuilder().consistency(Consistency.EVENTUAL))) {
      return run(client);
    }
  }

  /**
   * Returns whether a file-based replica refused the consistency level of a read. The client knows
   * no member, so the command has changed nothing and is safe to repeat.
   */
  private static boolean isLevelRefused(QuorateClient client, QuorateException e) {
    return e.code() == ErrorCode.INVALID_ARGUMENT
        && client.topology().nodes().isEmpty()
        && String.valueOf(e.getMessage()).contains("is a file-based replica");
  }

  /**
   * Returns the members in a cluster status.
   *
   * @throws CommandFailure if the status is only the view of a mirror, which lists no members
   */
  protected static List<NodeStatus> members(ClusterStatus status) {
    if (!status.nodes().isEmpty()) return status.nodes();
    throw CommandFailure.of(
        ExitCode.UNHEALTHY,
        "UNAVAILABLE",
        "no member of the cluster is reachable: "
            + status.health().reason().orElse("unknown reason"));
  }

  /**
   * Returns whether a call failed because the client has never received a response from any of its
   * configured endpoints.
   */
  private boolean reachedNoNode(QuorateClient client, QuorateException e) {
    return (e.code() == ErrorCode.UNAVAILABLE || e.code() == ErrorCode.TIMEOUT)
        && e.outcome() == Outcome.NOT_APPLIED
        && e.node().isEmpty()
        && client.topology().nodes().isEmpty()
        && client.topology().mirrors().isEmpty()
        // Check that the error message names one of the configured endpoints. Some commands
        // contact a different node, whose address is a separate argument.
        && root().endpoints().stream().anyMatch(String.valueOf(e.getMessage())::contains);
  }
}
