package io.quorate.cli.local;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.drill.RollingRestart;
import io.quorate.harness.local.LocalCluster;
import io.quorate.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate restart}, which runs a {@link RollingRestart} of a local cluster. */
@Command(
    name = "restart",
    description = {
      "Restarts a local node, or all running nodes one at a time.",
      "Restarts mirrors, then followers, and last the leader or primary, which first steps down."
          + " Waits until each node is ready and has caught up, and stops at the first one that"
          + " fails.",
      "Exits with 5 if stopping a node would make the cluster unavailable, unless it is the only"
          + " member. The default --timeout is 60s for each step."
    },
    footer = {
      "",
      "Examples:",
      "  quorate restart n2",
      "  quorate up --set preset=wan && quorate restart"
    })
public final class RestartCommand extends Subcommand {
  @Parameters(
      arity = "0..1",
      paramLabel = "NODE",
      description = "Name of the node or mirror (default: all that are running).")
  private @Nullable String name;

  @Override
  public Integer call() throws Exception {
    var cluster = LocalCluster.open(root().dataDirectory(), terminal().environment());
    var results = new ArrayList<Json.Fields>();
    try (var client = connect(root -> root.clientBuilder(cluster.endpoints()))) {
      var timeout = root().timeoutOr(Duration.ofSeconds(60));
      new RollingRestart(cluster, client, timeout, output()::note)
          .run(
              name,
              (node, state) -> {
                results.add(Json.fields().add("node", node).add("state", state));
                if (!output().json()) output().line(node + " " + state);
              });
    }
    if (output().json()) output().document(Json.fields().add("nodes", results));
    return ExitCode.OK;
  }
}
