package io.quorate.cli.data;

import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.UncommittedWrites;
import io.quorate.json.Json;
import java.util.ArrayList;
import java.util.List;

/**
 * Formats the list of uncommitted writes that would take effect if {@code quorate recover} forced
 * the cluster to continue without a majority. The writes are grouped by key.
 */
public final class UncommittedWritesOutput {
  private static final ByteEncodingOptions ENCODING = new ByteEncodingOptions();

  private UncommittedWritesOutput() {}

  public static Json.Fields json(UncommittedWrites pending) {
    return Json.fields()
        .add("operations", pending.operations())
        .add("targets", pending.targets().stream().map(UncommittedWritesOutput::json).toList())
        .add("truncated", pending.truncated());
  }

  private static Json.Fields json(UncommittedWrites.Target target) {
    if (target.collection().isPresent()) {
      return Json.fields()
          .add("collection", target.collection().get())
          .add("id", target.key().isEmpty() ? null : target.key().utf8());
    }
    var fields = ENCODING.addKey(Json.fields(), target.key());
    target.end().ifPresent(end -> fields.add("end", ENCODING.addKey(Json.fields(), end)));
    return fields;
  }

  public static List<String> lines(UncommittedWrites pending) {
    if (pending.operations() == 0) {
      return List.of("All writes in the logs of the reachable members are committed.");
    }
    var lines = new ArrayList<String>();
    lines.add(
        "%s may not be committed and may never have been acknowledged, but will take effect:"
            .formatted(PluralFormatter.of(pending.operations(), "logged write")));
    pending.targets().forEach(target -> lines.add("  " + text(target)));
    if (pending.truncated()) lines.add("  and more");
    return lines;
  }

  private static String text(UncommittedWrites.Target target) {
    if (target.collection().isPresent()) {
      return target.collection().get()
          + ": "
          + (target.key().isEmpty() ? "(any document)" : target.key().utf8());
    }
    var key = ENCODING.keyLine(target.key());
    return target
        .end()
        .map(
            end ->
                "keys from %s up to %s"
                    .formatted(
                        key.isEmpty() ? "the first" : key,
                        end.isEmpty() ? "the last" : ENCODING.keyLine(end)))
        .orElse(key);
  }
}
