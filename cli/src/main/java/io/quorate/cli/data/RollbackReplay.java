package io.quorate.cli.data;

import io.quorate.cli.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.client.LostDocument;
import io.quorate.client.LostKey;
import io.quorate.client.LostRecord;
import io.quorate.client.QuorateClient;
import io.quorate.client.Rollback;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code quorate rollback replay}. */
@Command(
    name = "replay",
    description = {
      "Writes each key and document again as its node had it last. One that was deleted since is",
      "there again. Those that somebody has written since, and keys that had a lease, stay as they",
      "are: exit code 5. --key and --document write them, too."
    },
    footer = {
      "",
      "Examples:",
      "  quorate rollback show",
      "  quorate rollback replay",
      "  quorate rollback replay --key orders/17 --document articles/a1"
    })
final class RollbackReplay extends RollbackVerb {
  @Option(
      names = "--key",
      paramLabel = "KEY",
      description = "Only this one, whatever it is now. May be repeated.")
  private List<String> keys = new ArrayList<>();

  @Option(
      names = "--document",
      paramLabel = "COLLECTION/ID",
      description = "The same with a document.")
  private List<String> documents = new ArrayList<>();

  @Override
  protected int run(QuorateClient client) {
    var isAll = keys.isEmpty() && documents.isEmpty();
    var left = new ArrayList<LostRecord>();
    var written = 0L;
    var collections = 0L;
    var chosen = chosen(client, !isAll);
    if (isAll) {
      var epochs = new HashSet<String>();
      for (var each : chosen) {
        if (namesNothing(each)) continue; // else it would count as replayed
        var records = new AtomicLong(); // without those of which another node has more
        client.replication().lost(each, _ -> records.incrementAndGet());
        var conflicts = client.replication().replay(each);
        written += records.get() - conflicts.size();
        collections += epochs.add(each.name()) ? each.collections() : 0;
        left.addAll(conflicts);
      }
    } else {
      written = replayOnly(client, chosen);
    }
    if (output().json()) {
      output()
          .document(
              Json.fields()
                  .add("written", written)
                  .add("left", json(left))
                  .add("collections", collections));
    } else {
      output()
          .line(
              written == 0 && left.isEmpty()
                  ? "Nothing is left to replay."
                  : "%d keys and documents are as their node had them.".formatted(written));
      left.forEach(
          record ->
              output()
                  .line(
                      "%s stays, since it %s: %s; lost: %s"
                          .formatted(
                              name(record),
                              obstacle(record).orElse("was written since"),
                              now(record),
                              lost(record))));
      if (collections > 0) {
        output()
            .line(
                "%d collections were created or dropped, which is not done again; FILE of `quorate rollback list` has them."
                    .formatted(collections));
      }
    }
    return left.isEmpty() && collections == 0 ? ExitCode.DONE : ExitCode.REFUSED;
  }

  private long replayOnly(QuorateClient client, List<Rollback> rollbacks) {
    var wanted = new HashSet<>(documents);
    keys.forEach(key -> wanted.add("key " + text(key(key))));
    var found = new ArrayList<LostRecord>();
    for (var each : rollbacks) {
      client
          .replication()
          .lost(
              each,
              lost -> {
                if (wanted.remove(argument(lost))) found.add(lost);
              });
    }
    if (!wanted.isEmpty()) {
      throw new IllegalArgumentException("not in it: " + String.join(", ", wanted));
    }
    found.forEach(client.replication()::replay); // all are known before the first is written
    return found.size();
  }

  private String argument(LostRecord record) {
    return switch (record) {
      case LostKey key -> "key " + text(key.key());
      case LostDocument document -> document.collection() + "/" + document.id();
    };
  }
}
