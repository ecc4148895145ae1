package io.quorate.cli.data;

import io.quorate.cli.ExitCode;
import io.quorate.cli.output.PluralFormatter;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReplayStatus;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackDocument;
import io.quorate.client.RolledBackKey;
import io.quorate.client.RolledBackRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code quorate rollback replay}, which reapplies rolled-back writes. */
@Command(
    name = "replay",
    description = {
      "Writes the last lost value of each key and document back to the cluster.",
      "Skips records that were written or deleted since, operations that were retried, resolved or"
          + " never committed, and keys that had a lease. Exits with 5 if any record was skipped."
    },
    footer = {
      "",
      "Examples:",
      "  quorate rollback show",
      "  quorate rollback replay",
      "  quorate rollback replay --key orders/17 --document articles/a1"
    })
final class RollbackReplayCommand extends RollbackSubcommand {
  @Option(
      names = "--key",
      paramLabel = "KEY",
      description = "Replays only this key, even over a newer write. May be repeated.")
  private List<String> keys = new ArrayList<>();

  @Option(
      names = "--document",
      paramLabel = "COLLECTION/ID",
      description = "Like --key, for a document.")
  private List<String> documents = new ArrayList<>();

  @Option(
      names = "--allow-unverified",
      description =
          "Also replays records that cannot be checked against the change log. This can undo a"
              + " newer delete or apply an operation that was reported as not applied.")
  private boolean allowUnverified;

  private final List<RolledBackRecord> skipped = new ArrayList<>();
  private final List<String> errors = new ArrayList<>();
  private long written;
  private long collections;
  private boolean outcomeUnknown;

  record Result(long written, Records skipped, long collections, List<String> errors) {}

  @Override
  protected int run(QuorateClient client) {
    if (keys.isEmpty() && documents.isEmpty()) {
      replayAll(client, selectRollbacks(client, false));
    } else {
      replayOnly(client, selectRollbacks(client, true));
    }
    if (output().json()) {
      output().response(new Result(written, json(skipped), collections, errors));
    } else {
      printResult();
    }
    if (!errors.isEmpty())
      return written > 0 || outcomeUnknown ? ExitCode.UNKNOWN : ExitCode.FAILED;
    return skipped.isEmpty() && collections == 0 ? ExitCode.OK : ExitCode.REFUSED;
  }

  private void replayAll(QuorateClient client, List<Rollback> rollbacks) {
    var epochs = new HashSet<String>();
    for (var rollback : rollbacks) {
      // Skip a rollback that has no records, so that it is not marked as replayed.
      if (hasNoRecords(rollback)) continue;
      try {
        skipped.addAll(client.replication().replay(rollback, allowUnverified, _ -> written++));
        collections += epochs.add(rollback.name()) ? rollback.collections() : 0;
      } catch (QuorateException | IllegalArgumentException e) {
        addError(
            "Replay of %s from %s did not finish and can be retried"
                .formatted(rollback.name(), rollback.node()),
            e);
      }
    }
  }

  private void replayOnly(QuorateClient client, List<Rollback> rollbacks) {
    var wanted = new HashSet<>(documents);
    keys.forEach(key -> wanted.add("key " + text(key(key))));
    var found = new ArrayList<RolledBackRecord>();
    for (var rollback : rollbacks) {
      client
          .replication()
          .forEachRolledBack(
              rollback,
              lost -> {
                if (wanted.remove(argument(lost))) found.add(lost);
              });
    }
    if (!wanted.isEmpty()) {
      throw new IllegalArgumentException(
          "no lost write was found for %s; `quorate rollback show NAME` lists the keys and documents of a rollback"
              .formatted(String.join(", ", wanted)));
    }
    // Write only after all requested records are found, so that a mistyped key changes nothing.
    for (var record : found) {
      try {
        client.replication().replay(record);
        written++;
      } catch (QuorateException | IllegalArgumentException e) {
        addError("Replay of %s did not finish".formatted(name(record)), e);
      }
    }
  }

  private void addError(String summary, RuntimeException failure) {
    errors.add(summary + ": " + failure.getMessage());
    outcomeUnknown |= failure instanceof QuorateException e && e.outcome() != Outcome.NOT_APPLIED;
  }

  private void printResult() {
    output()
        .line(
            written == 0 && skipped.isEmpty() && errors.isEmpty()
                ? "Nothing is left to replay."
                : "Restored %d %s."
                    .formatted(written, written == 1 ? "key or document" : "keys and documents"));
    for (var record : skipped) {
      output()
          .line(
              "Skipped %s (%s). Current: %s; lost: %s"
                  .formatted(
                      name(record), reason(record), currentValue(record), lostValue(record)));
    }
    errors.forEach(output()::line);
    if (skipped.stream().anyMatch(record -> record.status() == ReplayStatus.UNVERIFIED)) {
      output()
          .line(
              "To write the records that cannot be verified, review them and run"
                  + " `quorate rollback replay NAME --allow-unverified`.");
    }
    if (collections > 0) {
      output()
          .line(
              "Replay does not repeat changes to the definition or the aliases of %s. If `quorate rollback list` shows a FILE, it contains the logged operations."
                  .formatted(PluralFormatter.of(collections, "collection")));
    }
  }

  private String argument(RolledBackRecord record) {
    return switch (record) {
      case RolledBackKey key -> "key " + text(key.key());
      case RolledBackDocument document -> document.collection() + "/" + document.id();
    };
  }
}
