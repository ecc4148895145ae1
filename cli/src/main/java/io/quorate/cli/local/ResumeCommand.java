package io.quorate.cli.local;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import java.io.IOException;
import picocli.CommandLine.Command;

/** Implements {@code quorate resume}, which resumes a paused local node with SIGCONT. */
@Command(
    name = "resume",
    description = "Resumes a paused local node (SIGCONT).",
    footer = {"", "Example:", "  quorate resume n2"})
public final class ResumeCommand extends NodeSubcommand {
  @Override
  String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
    cluster.process(node).resume();
    return "running";
  }
}
