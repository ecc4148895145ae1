package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.client.Bytes;
import io.quorate.client.Document;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplayStatus;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackDocument;
import io.quorate.client.RolledBackKey;
import io.quorate.client.RolledBackRecord;
import io.quorate.json.Json;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.v1.DocumentReadRoutes.StoredDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * Base class for commands that operate on rollbacks. A rollback is a set of writes that a node
 * removed from its log after a failover or restore and saved to a file. Replaying a rollback writes
 * that data to the cluster again. A command selects either one rollback by name or all rollbacks
 * that have not been replayed.
 */
abstract class RollbackSubcommand extends ClientCommand {
  @Parameters(
      paramLabel = "NAME",
      arity = "0..1",
      description =
          "Rollback name, as shown by `rollback list` (default: all rollbacks not yet replayed).")
  private String name = "";

  @Mixin private ByteEncodingOptions encoding = new ByteEncodingOptions();

  /**
   * Returns the rollbacks (saved sets of rolled-back writes) that the command line selects. Prints
   * a warning for each rollback that may be missing some writes.
   *
   * @param includeReplayed whether to include rollbacks whose writes were already reapplied;
   *     relevant only if no rollback name is given
   */
  final List<Rollback> selectRollbacks(QuorateClient client, boolean includeReplayed) {
    var all = client.replication().rollbacks();
    var selected =
        all.stream()
            .filter(rollback ->
                name.isEmpty()
                    ? includeReplayed || !rollback.replayed()
                    : rollback.name().equals(name))
            .toList();
    if (!name.isEmpty() && selected.isEmpty()) {
      throw new IllegalArgumentException(
          "rollback %s was not found on any reachable node; see `quorate rollback list`"
              .formatted(name));
    }
    incompleteWarnings(selected).forEach(output()::note);
    for (var rollback : selected) {
      if (hasNoRecords(rollback)) {
        output()
            .note(
                "%s has only the logged operations of %s, not the records that they changed; see %s on that node"
                    .formatted(rollback.node(), rollback.name(), rollback.file()));
      }
    }
    return selected;
  }

  /**
   * Returns a warning for each rollback (saved set of rolled-back writes) that may be missing some
   * of the lost writes. If several nodes saved the same rollback, only one warning is returned for
   * it.
   */
  static List<String> incompleteWarnings(List<Rollback> rollbacks) {
    var nodes = new TreeMap<String, List<String>>();
    for (var each : rollbacks) {
      if (each.incomplete()) {
        nodes.computeIfAbsent(each.name(), _ -> new ArrayList<>()).add(each.node());
      }
    }
    return nodes.entrySet().stream()
        .map(each ->
            "Rollback %s may not list every lost write: %s had already discarded the oldest ones, or had too little disk space to save them."
                .formatted(each.getKey(), String.join(", ", each.getValue())))
        .toList();
  }

  /**
   * Returns whether a rollback (a saved set of rolled-back writes) lists no keys, documents or
   * collections. This happens if the writes changed nothing, or if the rollback was saved by a
   * witness, which stores no data.
   */
  static boolean hasNoRecords(Rollback rollback) {
    return rollback.keys() + rollback.documents() + rollback.collections() == 0;
  }

  /** The JSON of rolled-back keys and documents. A value is absent if the record does not exist. */
  record Records(List<Key> keys, List<Doc> documents) {
    record Key(
        @Nullable String key,
        @Nullable String keyBase64,
        @Nullable Value lost,
        @Nullable Value current,
        @Nullable String leaseId,
        boolean conflict,
        ReplayStatus status,
        String reason) {}

    record Value(@Nullable String value, @Nullable String valueBase64) {}

    record Doc(
        String collection,
        String id,
        @Nullable StoredDocument lost,
        @Nullable StoredDocument current,
        boolean conflict,
        ReplayStatus status,
        String reason) {}
  }

  static Records json(List<RolledBackRecord> records) {
    var json = new Records(new ArrayList<>(), new ArrayList<>());
    for (var record : records) {
      switch (record) {
        case RolledBackKey key -> json.keys.add(json(key));
        case RolledBackDocument document -> json.documents.add(json(document));
      }
    }
    return json;
  }

  private static Records.Doc json(RolledBackDocument document) {
    return new Records.Doc(
        document.collection(),
        document.id(),
        document.rolledBack().map(ApiRecords::document).orElse(null),
        document.current().map(ApiRecords::document).orElse(null),
        document.conflict(),
        document.status(),
        reason(document));
  }

  private static Records.Key json(RolledBackKey key) {
    var bytes = ApiRecords.encode(key.key());
    return new Records.Key(
        JsonFields.text(bytes),
        JsonFields.base64(bytes),
        value(key.rolledBack()),
        value(key.current()),
        JsonFields.unsignedUnlessZero(key.leaseId().orElse(0)),
        key.conflict(),
        key.status(),
        reason(key));
  }

  private static Records.@Nullable Value value(Optional<Bytes> value) {
    return value
        .map(ApiRecords::encode)
        .map(bytes -> new Records.Value(JsonFields.text(bytes), JsonFields.base64(bytes)))
        .orElse(null);
  }

  final String name(RolledBackRecord record) {
    return switch (record) {
      case RolledBackKey key -> text(key.key());
      case RolledBackDocument document -> document.collection() + ": " + document.id();
    };
  }

  final String lostValue(RolledBackRecord record) {
    var value =
        switch (record) {
          case RolledBackKey key -> key.rolledBack().map(encoding::valueLine);
          case RolledBackDocument document -> document.rolledBack().map(RollbackSubcommand::text);
        };
    return value.orElse("(absent)");
  }

  final String currentValue(RolledBackRecord record) {
    var value =
        switch (record) {
          case RolledBackKey key -> key.current().map(encoding::valueLine);
          case RolledBackDocument document -> document.current().map(RollbackSubcommand::text);
        };
    return value.orElse("(absent)");
  }

  private static String text(Document document) {
    return Json.text(document.metadata());
  }

  /**
   * Returns the reason why {@code rollback replay} will not restore this rolled-back key or
   * document. Returns an empty string if it can be restored or does not need to be restored.
   */
  static String reason(RolledBackRecord record) {
    return switch (record.status()) {
      case READY, NOT_NEEDED -> "";
      case SETTLED -> "operation was retried or resolved";
      case SUPERSEDED -> "superseded";
      case UNCOMMITTED -> "never committed";
      case LEASED -> "had a lease";
      case NO_COLLECTION -> "collection does not exist";
      case UNVERIFIED -> "cannot be verified";
      case FAILED -> record.error();
    };
  }

  final String text(Bytes key) {
    return encoding.keyLine(key);
  }

  final Bytes key(String text) {
    return encoding.key(text);
  }
}
