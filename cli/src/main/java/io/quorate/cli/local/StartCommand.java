package io.quorate.cli.local;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;

/** Implements {@code quorate start}, which restarts a stopped local node. */
@Command(
    name = "start",
    description =
        "Starts a stopped local node and waits until it responds and has passed its startup checks."
            + " The default --timeout is 30s.",
    footer = {"", "Example:", "  quorate start n2"})
public final class StartCommand extends NodeSubcommand {
  @Override
  String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
    var timeout = root().timeoutOr(Duration.ofSeconds(30));
    return cluster.startAndAwait(node, timeout) ? "started" : "was already running";
  }
}
