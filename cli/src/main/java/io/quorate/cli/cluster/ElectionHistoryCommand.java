package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.client.ClusterStatus;
import io.quorate.client.Election;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.text.TermFormat;
import java.util.List;

/** Base class for the commands that read the election history. */
abstract class ElectionHistoryCommand extends ClientCommand {
  /**
   * Returns the history, newest first, and warns if it may lack the latest change. Each node
   * reports its own copy, which is outdated if the node lags or is isolated, as after {@code leader
   * elect}. The leader's copy is used then.
   */
  final List<Election> elections(QuorateClient client, ClusterStatus status, int limit) {
    var elections = client.admin().elections(limit);
    var leader = status.nodes().stream().filter(node -> status.isLeader(node.name())).findFirst();
    if (leader.isEmpty()) {
      terminal().err().println("Warning: no leader responds, so the history may be incomplete.");
      return elections;
    }
    if (isCurrent(elections, status)) return elections;
    var problem = "it has not been recorded yet";
    var address = leader.get().address();
    try (var direct = connect(root -> root.clientBuilder().endpoints(address).discover(false))) {
      elections = direct.admin().elections(limit);
      if (isCurrent(elections, status)) return elections;
    } catch (QuorateException e) {
      problem = String.valueOf(e.getMessage());
    }
    var warning =
        "Warning: the history lacks the election of %s in %s: %s."
            .formatted(leader.get().name(), TermFormat.format(status.term()), problem);
    terminal().err().println(warning);
    return elections;
  }

  private static boolean isCurrent(List<Election> elections, ClusterStatus status) {
    return !elections.isEmpty() && elections.getFirst().term() >= status.term();
  }
}
