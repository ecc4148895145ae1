package io.quorate.cli.replication;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandFailure;
import io.quorate.cli.ExitCode;
import io.quorate.cli.output.ProgressLine;
import io.quorate.client.QuorateClient;
import io.quorate.client.ResyncStatus;
import io.quorate.proto.v1.ResyncReply;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code quorate replication resync}. */
@Command(
    name = "resync",
    description = {
      "Replaces a node's data with a copy of the leader's data.",
      "Use this command to repair a node that has halted or whose data is suspect. A node that is"
          + " still serving continues to serve until the copy is complete.",
      "Exits with 5 if the node is the leader or has the only copy of the data."
    },
    footer = {"", "Example:", "  quorate replication resync n2 && quorate scrub"})
final class ReplicationResyncCommand extends ClientCommand {
  private static final int POLL_INTERVAL_MS = 500;

  @Parameters(paramLabel = "NODE", description = "Node to resync.")
  private String node = "";

  @Override
  protected int run(QuorateClient client) throws InterruptedException {
    var resync = client.admin().startResync(node);
    output().note(node + ": " + resync.message());
    try (var progress = new ProgressLine(terminal(), "%,d bytes copied"::formatted)) {
      while (resync.state() == ResyncStatus.State.RUNNING) {
        progress.show(resync.bytesReceived());
        Thread.sleep(POLL_INTERVAL_MS);
        resync = client.admin().resyncStatus(node);
      }
    }
    if (resync.state() != ResyncStatus.State.DONE) {
      throw CommandFailure.failed(node + ": " + resync.message());
    }
    if (output().json()) {
      output().response(lastReply(ResyncReply.class));
    } else {
      output().line(node + ": " + resync.message());
    }
    return ExitCode.OK;
  }
}
