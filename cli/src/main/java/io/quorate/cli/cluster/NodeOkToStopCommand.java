package io.quorate.cli.cluster;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.OkToStopResult;
import io.quorate.client.QuorateClient;
import io.quorate.proto.v1.OkToStopReply;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate node ok-to-stop}. */
@Command(
    name = "ok-to-stop",
    description =
        "Checks whether a node can be stopped safely. Exits with 0 if so; otherwise exits with 5"
            + " and shows what would be lost or become unavailable.",
    footer = {
      "",
      "Example:",
      "  quorate node ok-to-stop n2 --explain && ssh n2 systemctl stop quorate"
    })
final class NodeOkToStopCommand extends ClientCommand {
  @Parameters(paramLabel = "NODE", description = "Node to check.")
  private String node = "";

  @Option(
      names = "--explain",
      description = "Shows the consequences even if the node can be stopped safely.")
  private boolean explain;

  @Override
  protected int run(QuorateClient client) {
    var result = client.admin().okToStop(node);
    if (output().json()) {
      output().response(lastReply(OkToStopReply.class));
    } else {
      print(result);
    }
    return result.ok() ? ExitCode.OK : ExitCode.REFUSED;
  }

  private void print(OkToStopResult result) {
    var reason = result.reason().isEmpty() ? "" : ": " + result.reason();
    output()
        .line(
            (result.ok() ? "yes, " + node + " may be stopped" : "NO, do not stop " + node)
                + reason);
    if (explain || !result.ok()) {
      result.consequences().forEach(line -> output().line("  " + line));
      output().line("  voter failures tolerated afterward: " + result.failureToleranceAfter());
    }
  }
}
