package io.quorate.cli.local;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Subcommand;
import io.quorate.harness.local.LocalCluster;
import io.quorate.json.Json;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code quorate down}, which stops a local cluster and optionally deletes its files.
 */
@Command(
    name = "down",
    description = {
      "Stops the local cluster.",
      "Sends SIGTERM to all nodes, then SIGKILL to any that are still running after the grace"
          + " period."
    },
    footer = {"", "Example:", "  quorate down --wipe"})
public final class DownCommand extends Subcommand {
  @Option(
      names = "--wipe",
      description = "Also deletes the data, configuration, certificates and logs of all nodes.")
  private boolean wipe;

  @Option(
      names = "--grace",
      paramLabel = "DURATION",
      description = "Time to wait for a graceful shutdown before sending SIGKILL (default: 10s).")
  private Duration grace = Duration.ofSeconds(10);

  @Override
  public Integer call() throws Exception {
    var cluster = LocalCluster.open(root().dataDirectory(), terminal().environment());
    var outcomes = cluster.stop(cluster.file().allNodes(), grace);
    if (wipe) cluster.wipe();
    if (output().json()) {
      var nodes =
          outcomes.entrySet().stream()
              .map(outcome ->
                  Json.fields().add("node", outcome.getKey()).add("end", outcome.getValue()))
              .toList();
      output().document(Json.fields().add("nodes", nodes).add("wiped", wipe));
    } else {
      outcomes.forEach((node, outcome) -> output().line(node + " " + outcome));
      if (wipe) output().line("wiped " + root().dataDirectory());
    }
    return ExitCode.OK;
  }
}
