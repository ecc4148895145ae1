package io.quorate.cli.backup;

import com.google.common.base.Utf8;
import io.quorate.cli.output.Output;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.Bytes;
import io.quorate.json.Json;
import io.quorate.server.backup.restore.ArchiveLog;
import io.quorate.server.backup.restore.LoggedEntry;
import io.quorate.server.backup.restore.RestorableRange;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prints the entries of {@code quorate backup log} as they are found, without retaining them. */
final class LogEntryPrinter {
  private static final String ROW = "%-9s  %-24s  %-10s  %-17s  %s";

  private final Output output;
  private final ArchiveLog.Query query;
  private final String restoreCommand;
  private long printed;
  private @Nullable LoggedEntry last;

  LogEntryPrinter(Output output, ArchiveLog.Query query, String restoreCommand) {
    this.output = output;
    this.query = query;
    this.restoreCommand = restoreCommand;
  }

  void print(LoggedEntry entry) {
    if (output.json()) {
      output.text((printed == 0 ? "{\"entries\":[" : ",") + Json.text(json(entry)));
    } else {
      if (printed == 0) output.line(ROW.formatted("INDEX", "TIME", "USER", "OPERATION", "CHANGE"));
      var text = new StringBuilder();
      entry.operations().forEach(operation -> appendRows(text, entry, operation));
      output.text(text.toString());
    }
    printed++;
    last = entry;
  }

  /** Ends the output with the gaps, and with the command that undoes the last listed entry. */
  void finish(List<RestorableRange> gaps) {
    var undone = query.filter() == null && query.index() == null ? null : last;
    var command =
        undone == null ? null : restoreCommand + " --index " + (undone.position().index() - 1);
    if (output.json()) {
      var end =
          Json.fields()
              .add("count", printed)
              .add("gaps", gaps.stream().map(BackupJson::of).toList())
              .add("restore_index", undone == null ? null : undone.position().index() - 1)
              .add("restore_command", command);
      output.line((printed == 0 ? "{\"entries\":[" : "") + "]," + Json.text(end).substring(1));
      return;
    }
    gaps.forEach(gap -> output.note("Not searched, because the archive has a gap: " + gap + "."));
    if (printed == 0) output.note("No matching operations found.");
    if (undone == null) return;
    var index = undone.position().index();
    if (undone.otherOperations() > 0) {
      output.note(
          "Entry %d has %s; list them with --index %d."
              .formatted(
                  index, PluralFormatter.of(undone.otherOperations(), "other operation"), index));
    }
    output.note(
        "To restore the state before entry %d, run this with --in-place or --config FILE:%n  %s"
            .formatted(index, command));
  }

  private static void appendRows(
      StringBuilder text, LoggedEntry entry, LoggedEntry.Operation operation) {
    var changes = operation.changes().stream().map(LogEntryPrinter::describe).toList();
    var note = operation.note().isEmpty() ? "" : "(" + operation.note() + ")";
    for (var change : changes.isEmpty() ? List.of(note) : changes) {
      var row =
          ROW.formatted(
              entry.position().index(),
              RestorableRange.formatTime(entry.wallMs()),
              operation.user().isEmpty() ? "-" : Bytes.utf8(operation.user()),
              operation.name(),
              change);
      text.append(row.stripTrailing()).append('\n');
    }
  }

  /** Describes a change. A key that is not printable text is shown in hexadecimal. */
  private static String describe(LoggedEntry.Change change) {
    var key = Bytes.of(change.key().array());
    if (change.collection().isEmpty()) return change.action() + " " + key;
    return key.isEmpty()
        ? change.action() + " collection " + change.collection()
        : "%s document %s in %s".formatted(change.action(), key, change.collection());
  }

  private static Json.Fields json(LoggedEntry entry) {
    return Json.fields()
        .add("index", entry.position().index())
        .add("term", entry.position().term())
        .add("time", RestorableRange.formatTime(entry.wallMs()))
        .add("operations", entry.operations().stream().map(LogEntryPrinter::json).toList())
        .add("other_operations", entry.otherOperations());
  }

  private static Json.Fields json(LoggedEntry.Operation operation) {
    return Json.fields()
        .add("operation", operation.name())
        .add("user", operation.user().isEmpty() ? null : operation.user())
        .add("client", operation.client().isEmpty() ? null : operation.client())
        .add("note", operation.note().isEmpty() ? null : operation.note())
        .add("changes", operation.changes().stream().map(LogEntryPrinter::json).toList());
  }

  private static Json.Fields json(LoggedEntry.Change change) {
    var fields = Json.fields().add("action", change.action());
    var key = change.key();
    if (!change.collection().isEmpty()) {
      return fields
          .add("collection", change.collection())
          .add("id", key.isEmpty() ? null : key.utf8());
    }
    return Utf8.isWellFormed(key.array())
        ? fields.add("key", key.utf8())
        : fields.add("key_base64", Base64.getEncoder().encodeToString(key.array()));
  }
}
