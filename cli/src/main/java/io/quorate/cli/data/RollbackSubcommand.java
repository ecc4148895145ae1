package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.client.Bytes;
import io.quorate.client.Document;
import io.quorate.client.QuorateClient;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackDocument;
import io.quorate.client.RolledBackKey;
import io.quorate.client.RolledBackRecord;
import io.quorate.json.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A verb for one rollback, or for all that are not replayed. */
abstract class RollbackSubcommand extends ClientCommand {
  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description = "As `rollback list` has it (default: all that are not replayed).")
  private String name = "";

  @Mixin private ByteEncodingOptions forms = new ByteEncodingOptions();

  /**
   * @param replayed also those that are
   */
  final List<Rollback> chosen(QuorateClient client, boolean replayed) {
    var all = client.replication().rollbacks();
    var chosen =
        all.stream()
            .filter(
                each -> name.isEmpty() ? replayed || !each.replayed() : each.name().equals(name))
            .toList();
    if (!name.isEmpty() && chosen.isEmpty()) {
      throw new IllegalArgumentException(
          "no node that answers has a rollback %s; `quorate rollback list` shows them"
              .formatted(name));
    }
    incompleteWarnings(chosen).forEach(output()::note);
    for (var each : chosen) {
      if (namesNothing(each)) {
        output()
            .note(
                "%s has the operations of %s only, not what they changed: see %s there"
                    .formatted(each.node(), each.name(), each.file()));
      }
    }
    return chosen;
  }

  /** Returns one warning for each incomplete rollback, however many nodes have it. */
  static List<String> incompleteWarnings(List<Rollback> rollbacks) {
    var nodes = new TreeMap<String, List<String>>();
    for (var each : rollbacks) {
      if (each.incomplete()) {
        nodes.computeIfAbsent(each.name(), _ -> new ArrayList<>()).add(each.node());
      }
    }
    return nodes.entrySet().stream()
        .map(
            each ->
                "Rollback %s may not list every lost write: the log on %s did not reach back to the point where the histories diverged."
                    .formatted(each.getKey(), String.join(", ", each.getValue())))
        .toList();
  }

  /** Of a witness, or what it lists has changed nothing. */
  static boolean namesNothing(Rollback rollback) {
    return rollback.keys() + rollback.documents() + rollback.collections() == 0;
  }

  /** By kind: keys, documents. */
  final Json.Fields json(List<RolledBackRecord> records) {
    return Json.fields()
        .add(
            "keys",
            records.stream().filter(RolledBackKey.class::isInstance).map(this::json).toList())
        .add(
            "documents",
            records.stream().filter(RolledBackDocument.class::isInstance).map(this::json).toList());
  }

  private Json.Fields json(RolledBackRecord record) {
    return switch (record) {
      case RolledBackKey key -> json(key);
      case RolledBackDocument document ->
          Json.fields()
              .add("collection", document.collection())
              .add("id", document.id())
              .add("lost", document.lost().map(DocumentParser::json).orElse(null))
              .add("now", document.now().map(DocumentParser::json).orElse(null))
              .add("conflict", document.conflict())
              .add("status", status(document))
              .add("reason", reason(document));
    };
  }

  private Json.Fields json(RolledBackKey key) {
    var fields = forms.addKey(Json.fields(), key.key());
    return fields
        .add("lost", value(key.lost()))
        .add("now", value(key.now()))
        .add("lease", key.leaseId())
        .add("conflict", key.conflict())
        .add("status", status(key))
        .add("reason", reason(key));
  }

  private static String status(RolledBackRecord record) {
    return record.status().name().toLowerCase(Locale.ROOT);
  }

  private Json.Fields value(Optional<Bytes> value) {
    var fields = Json.fields().add("exists", value.isPresent());
    value.ifPresent(bytes -> forms.addValue(fields, bytes));
    return fields;
  }

  final String name(RolledBackRecord record) {
    return switch (record) {
      case RolledBackKey key -> text(key.key());
      case RolledBackDocument document -> document.collection() + ": " + document.id();
    };
  }

  final String lost(RolledBackRecord record) {
    var value =
        switch (record) {
          case RolledBackKey key -> key.lost().map(forms::valueLine);
          case RolledBackDocument document -> document.lost().map(RollbackSubcommand::text);
        };
    return value.orElse("(absent)");
  }

  final String now(RolledBackRecord record) {
    var value =
        switch (record) {
          case RolledBackKey key -> key.now().map(forms::valueLine);
          case RolledBackDocument document -> document.now().map(RollbackSubcommand::text);
        };
    return value.orElse("(absent)");
  }

  private static String text(Document document) {
    return Json.text(document.metadata());
  }

  /** Returns why replay skips the record; empty if it is written or need not be. */
  static String reason(RolledBackRecord record) {
    return switch (record.status()) {
      case READY, NOT_NEEDED -> "";
      case SETTLED -> "operation was retried or resolved";
      case WRITTEN_SINCE -> "written since";
      case UNCOMMITTED -> "never committed";
      case LEASED -> "had a lease";
      case NO_COLLECTION -> "collection does not exist";
      case UNVERIFIED -> "cannot be verified";
      case FAILED -> record.error();
    };
  }

  final String text(Bytes key) {
    return forms.keyLine(key);
  }

  final Bytes key(String text) {
    return forms.key(text);
  }
}
