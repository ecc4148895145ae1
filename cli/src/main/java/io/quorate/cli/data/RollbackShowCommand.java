package io.quorate.cli.data;

import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.client.RolledBackRecord;
import io.quorate.harness.text.Table;
import java.util.ArrayList;
import picocli.CommandLine.Command;

/**
 * Implements {@code quorate rollback show}, which lists the keys and documents in a set of
 * rolled-back writes.
 */
@Command(
    name = "show",
    description = {
      "Shows the rolled-back value and the current value of each key and document.",
      "Also shows whether `rollback replay` would restore the record."
    },
    footer = {"", "Example:", "  quorate rollback show"})
final class RollbackShowCommand extends RollbackSubcommand {
  @Override
  protected int run(QuorateClient client) {
    var records = new ArrayList<RolledBackRecord>();
    selectRollbacks(client, false)
        .forEach(rollback -> client.replication().forEachRolledBack(rollback, records::add));
    if (output().json()) {
      output().response(json(records));
    } else {
      var table = new Table("KEY", "LOST", "NOW", "REPLAY");
      records.forEach(
          record ->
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
