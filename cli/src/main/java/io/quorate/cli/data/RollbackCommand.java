package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.CommandGroup;
import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackRecord;
import io.quorate.harness.text.Table;
import io.quorate.proto.v1.RollbackList;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import picocli.CommandLine.Command;

/**
 * Groups the {@code quorate rollback} subcommands, which inspect and replay writes that were rolled
 * back in a failover.
 */
@Command(
    name = "rollback",
    description = "Inspects and replays writes that were rolled back.",
    subcommands = {
      RollbackCommand.RollbackListCommand.class,
      RollbackCommand.RollbackShowCommand.class,
      RollbackReplayCommand.class
    })
public final class RollbackCommand extends CommandGroup {

  @Command(
      name = "list",
      description = {
        "Lists the rollbacks: writes that nodes had stored but that the cluster discarded, for"
            + " example in a promotion with data loss.",
        "A node reports its rollbacks after it has rejoined the cluster."
      },
      footer = {"", "Example:", "  quorate rollback list"})
  static final class RollbackListCommand extends ClientCommand {
    @Override
    protected int run(QuorateClient client) {
      var all = client.replication().rollbacks();
      if (output().json()) {
        output().response(lastReply(RollbackList.class));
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

  @Command(
      name = "show",
      description = {
        "Shows the rolled-back value and the current value of each key and document.",
        "Also shows whether `rollback replay` would restore the record."
      },
      footer = {"", "Example:", "  quorate rollback show"})
  static final class RollbackShowCommand extends RollbackSubcommand {
    @Override
    protected int run(QuorateClient client) {
      var records = new ArrayList<RolledBackRecord>();
      selectRollbacks(client, false)
          .forEach(rollback -> client.replication().forEachRolledBack(rollback, records::add));
      if (output().json()) {
        output().response(json(records));
      } else {
        var table = new Table("KEY", "LOST", "NOW", "REPLAY");
        records.forEach(record ->
            table.row(name(record), lostValue(record), currentValue(record), replay(record)));
        output().text(table.toString());
      }
      return ExitCode.OK;
    }

    private static String replay(RolledBackRecord record) {
      return switch (record.status()) {
        case READY -> "yes";
        case NOT_NEEDED -> "not needed";
        default -> "no: " + reason(record);
      };
    }
  }
}
