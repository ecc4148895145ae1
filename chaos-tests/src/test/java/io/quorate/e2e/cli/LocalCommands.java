package io.quorate.e2e.cli;

import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalNode;
import io.quorate.server.config.IntendedRole;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands with {@code --data}, so that they find a cluster's nodes and certificates as they
 * do after {@code quorate up --tls}.
 */
final class LocalCommands {
  private LocalCommands() {}

  /** Writes the file that describes the cluster to the commands. */
  static void register(Cluster cluster) throws IOException {
    var members = describe(cluster, cluster.nodes(), IntendedRole.VOTER);
    var mirrors = describe(cluster, cluster.mirrors(), null);
    new ClusterFile(cluster.directory(), cluster.node(1).port(), Map.of(), members, mirrors, true)
        .save();
  }

  private static List<LocalNode> describe(
      Cluster cluster, List<ClusterNode> nodes, @Nullable IntendedRole role) {
    return nodes.stream()
        .map(it ->
            new LocalNode(it.name(), role, it.port(), cluster.directory().resolve(it.name()), 0, 0))
        .toList();
  }

  /** Runs a command line whose arguments are separated by spaces. */
  static Result run(Cluster cluster, String line) {
    return InProcessCli.run((line + " --timeout 20s --data " + cluster.directory()).split(" ", -1));
  }
}
