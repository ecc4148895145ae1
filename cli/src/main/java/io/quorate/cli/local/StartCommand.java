package io.quorate.cli.local;

import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;

/** {@code quorate start NODE}. */
@Command(
    name = "start",
    description =
        "Starts a local node again and waits until it answers and nothing keeps it from starting"
            + " (--timeout, default 30s).",
    footer = {"", "Example:", "  quorate start n2"})
public final class StartCommand extends NodeSubcommand {
  @Override
  String act(LocalCluster cluster, LocalNode node) throws IOException, InterruptedException {
    var timeout = root().timeoutOr(Duration.ofSeconds(30));
    return cluster.startAndAwait(node, timeout) ? "started" : "was running already";
  }
}
