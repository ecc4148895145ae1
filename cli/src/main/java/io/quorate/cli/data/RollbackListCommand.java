package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.client.Rollback;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.server.http.v1.NodeRoutes.RollbackList;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;

/** Implements {@code quorate rollback list}, which lists the saved sets of rolled-back writes. */
@Command(
    name = "list",
    description = {
      "Lists the rollbacks: writes that nodes had stored but that the cluster discarded, for"
          + " example in a promotion with data loss.",
      "A node reports its rollbacks after it has rejoined the cluster."
    },
    footer = {"", "Example:", "  quorate rollback list"})
final class RollbackListCommand extends ClientCommand {
  @Override
  protected int run(QuorateClient client) {
    var all = client.replication().rollbacks();
    if (output().json()) {
      output().response(new RollbackList(lastReply(RollbackReply.class).getRollbacksList()));
    } else if (all.isEmpty()) {
      output().line("No reachable node has rolled-back writes.");
    } else {
      var table =
          new Table("NAME", "NODE", "WRITES", "KEYS", "DOCUMENTS", "REPLAYED", "CREATED", "FILE");
      for (var rollback : all) {
        table.row(
            rollback.name(),
            rollback.node(),
            writes(rollback),
            rollback.keys(),
            rollback.documents(),
            rollback.replayed() ? "yes" : "no",
            rollback.written().truncatedTo(ChronoUnit.SECONDS),
            rollback.operations() == 0 ? "-" : rollback.file());
      }
      output().text(table.toString());
      RollbackSubcommand.incompleteWarnings(all).forEach(output()::note);
    }
    return ExitCode.OK;
  }

  private static String writes(Rollback rollback) {
    if (!rollback.incomplete()) return Long.toString(rollback.operations());
    return rollback.operations() == 0 ? "unknown" : "at least " + rollback.operations();
  }
}
