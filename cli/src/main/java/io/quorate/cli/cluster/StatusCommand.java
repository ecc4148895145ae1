package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.client.ClusterStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = {
      "Shows the leader, each node's role and lag, and how many more failures are tolerated.",
      "Mirrors appear below their upstream, with their lag behind it and the age of their data.",
      "Queries every endpoint and reports any disagreement between them.",
      "Exits with 3 if the cluster does not accept writes or no node responds."
    },
    footer = {
      "",
      "Examples:",
      "  quorate status",
      "  quorate status --check",
      "  quorate status --watch",
      "  quorate status -o json"
    })
public final class StatusCommand extends ClientCommand {
  private static final String CLEAR = "\u001b[H\u001b[2J";

  @Option(
      names = "--check",
      description =
          "Also exits with 3 if any member is unreachable, is in a state other than running, or has"
              + " a Raft configuration that differs from the leader's.")
  private boolean check;

  @Option(names = "--watch", description = "Refreshes the status until interrupted.")
  private boolean watch;

  @Option(
      names = "--interval",
      paramLabel = "DURATION",
      description = "Refresh interval for --watch (default: 1s).")
  private Duration interval = Duration.ofSeconds(1);

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    if (!watch) return show(client);
    // Refresh the status until the user interrupts the command or stdout is closed.
    while (!terminal().out().checkError()) {
      watchOnce(client);
      Thread.sleep(interval);
    }
    return ExitCode.OK;
  }

  private int show(QuorateClient client) {
    try {
      var status = client.admin().statusFromAllEndpoints();
      print(status);
      var passed = check ? status.health().healthy() : status.writable();
      return passed ? ExitCode.OK : ExitCode.UNHEALTHY;
    } catch (QuorateException e) {
      throw CommandFailure.of(ExitCode.UNHEALTHY, e);
    }
  }

  private void watchOnce(QuorateClient client) {
    if (terminal().interactive() && !output().json()) output().text(CLEAR);
    try {
      print(client.admin().statusFromAllEndpoints());
    } catch (QuorateException e) {
      terminal().err().println("quorate: " + e.getMessage());
    }
  }

  private void print(ClusterStatus status) {
    if (output().json()) output().response(lastReply(io.quorate.proto.v1.ClusterStatus.class));
    else output().text(StatusTable.of(status));
  }
}
