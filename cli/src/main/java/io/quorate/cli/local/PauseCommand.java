package io.quorate.cli.local;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.harness.local.NodeProcess;
import java.io.IOException;
import picocli.CommandLine.Command;

/** {@code quorate pause NODE}. */
@Command(
    name = "pause",
    description = "Freezes a local node (SIGSTOP); its connections stay open and nothing answers.",
    footer = {"", "Example:", "  quorate pause n2"})
public final class PauseCommand extends NodeSubcommand {
  @Override
  String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
    NodeProcess.signal("STOP", cluster.process(node));
    return "paused";
  }
}
