package io.quorate.cli.data;

import io.quorate.cli.ExitCode;
import io.quorate.client.QuorateClient;
import io.quorate.client.RolledBackRecord;
import io.quorate.harness.text.Table;
import java.util.ArrayList;
import picocli.CommandLine.Command;

/** {@code quorate rollback show}. */
@Command(
    name = "show",
    description = {
      "Shows each key and document as its node had it last, and as the cluster has it now.",
      "Says whether `rollback replay` would write it again."
    },
    footer = {"", "Example:", "  quorate rollback show"})
final class RollbackShow extends RollbackSubcommand {
  @Override
  protected int run(QuorateClient client) {
    var records = new ArrayList<RolledBackRecord>();
    chosen(client, false).forEach(each -> client.replication().lost(each, records::add));
    if (output().json()) {
      output().document(json(records));
    } else {
      var table = new Table("KEY", "LOST", "NOW", "REPLAY");
      records.forEach(record -> table.row(name(record), lost(record), now(record), replay(record)));
      output().text(table.toString());
    }
    return ExitCode.DONE;
  }

  private static String replay(RolledBackRecord record) {
    return switch (record.status()) {
      case READY -> "yes";
      case NOT_NEEDED -> "not needed";
      default -> "no: " + reason(record);
    };
  }
}
