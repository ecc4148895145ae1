package io.quorate.cli.local;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.json.Json;
import picocli.CommandLine.Parameters;

/** The base class of the commands that act on the process of one local node. */
abstract class NodeSubcommand extends Subcommand {
  @Parameters(
      paramLabel = "NODE",
      description = "Name of the node, such as n1, or of a mirror, such as m1.")
  private String name = "";

  /** Performs the command's action and returns the resulting state of the node. */
  abstract String act(LocalCluster cluster, LocalNode node) throws Exception;

  @Override
  public final Integer call() throws Exception {
    var cluster = LocalCluster.open(root().dataDirectory(), terminal().environment());
    var before = cluster.node(name);
    var state = act(cluster, before);
    var node = cluster.node(name);
    var pid = node.pid() == 0 ? before.pid() : node.pid();
    if (output().json()) {
      output().document(Json.fields().add("node", name).add("pid", pid).add("state", state));
    } else {
      output().line(name + " " + state + " (process " + pid + ")");
    }
    return ExitCode.OK;
  }
}
