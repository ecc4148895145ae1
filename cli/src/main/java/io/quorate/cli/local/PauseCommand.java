package io.quorate.cli.local;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Implements {@code quorate pause}, which suspends a local node with SIGSTOP. */
@Command(
    name = "pause",
    description =
        "Pauses a local node (SIGSTOP). Its connections stay open, but it stops responding.",
    footer = {"", "Example:", "  quorate pause n2"})
public final class PauseCommand extends NodeSubcommand {
  @Override
  String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
    cluster.process(node).pause();
    return "paused";
  }
}
