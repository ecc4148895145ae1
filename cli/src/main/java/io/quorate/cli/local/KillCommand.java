package io.quorate.cli.local;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import java.io.IOException;
import picocli.CommandLine.Command;

/** {@code quorate kill NODE}. */
@Command(
    name = "kill",
    description = "Ends a local node at once, as a power cut would (SIGKILL).",
    footer = {"", "Example:", "  quorate kill n2"})
public final class KillCommand extends NodeSubcommand {
  @Override
  String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
    cluster.kill(node, cluster.process(node));
    return "killed";
  }
}
