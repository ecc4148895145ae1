package io.quorate.cli.local;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Implements {@code quorate kill}, which kills a local node with SIGKILL. */
@Command(
    name = "kill",
    description = "Kills a local node (SIGKILL) to simulate a crash.",
    footer = {"", "Example:", "  quorate kill n2"})
public final class KillCommand extends NodeSubcommand {
  @Override
  String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
    cluster.kill(node);
    return "killed";
  }
}
