package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.QuorateClient;
import io.quorate.client.ResyncStatus;
import io.quorate.json.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code quorate replication resync}. */
@Command(
    name = "resync",
    description = {
      "Replaces the data of a node by the leader's: of one that has halted, or that you trust no"
          + " more.",
      "A node that serves goes on until the copy is there. Exit code 5 when it leads, or has the"
          + " only copy."
    },
    footer = {"", "Example:", "  quorate replication resync n2 && quorate scrub"})
final class ReplicationResync extends ClientCommand {
  private static final int POLL_MS = 500;

  @Parameters(paramLabel = "NODE", description = "The node.")
  private String node = "";

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    var resync = client.admin().beginResync(node);
    output().note(node + ": " + resync.message());
    try (var progress = new ProgressLine(terminal(), "%,d bytes copied"::formatted)) {
      while (resync.state() == ResyncStatus.State.RUNNING) {
        progress.show(resync.bytesReceived());
        Thread.sleep(POLL_MS);
        resync = client.admin().resync(node);
      }
    }
    if (resync.state() != ResyncStatus.State.DONE) {
      throw CommandFailure.failed(node + ": " + resync.message());
    }
    if (output().json()) {
      output().document(Json.fields().add("node", node).add("message", resync.message()));
    } else {
      output().line(node + ": " + resync.message());
    }
    return ExitCode.DONE;
  }
}
