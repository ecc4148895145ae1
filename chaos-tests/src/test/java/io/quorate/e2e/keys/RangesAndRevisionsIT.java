package io.quorate.e2e.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Compare;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.OpResult;
import io.quorate.client.ScanOptions;
import io.quorate.client.TooLargeException;
import io.quorate.client.Transaction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests ranges and nesting in transactions, and past revisions, with the Java client and the CLI.
 */
@Timeout(60)
class RangesAndRevisionsIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("ranges").inProcess().nodes(1).set("watch.previous_values", "true"));

  private final Kv kv = SHARED.get().client().kv();

  @Test
  void aRangeComparisonCoversEveryKey() {
    assertTrue(holds(Compare.absent("c/").withPrefix()));
    kv.put("c/1", "a");
    long last = kv.put("c/2", "b").revision();
    assertFalse(holds(Compare.absent("c/").withPrefix()));
    assertFalse(holds(Compare.absent("").withPrefix()));
    assertFalse(holds(Compare.revision("c/").lessThan(last).withPrefix()));
    assertTrue(holds(Compare.revision("c/").lessThan(last).withRangeEnd("c/2")));
    assertThrows(IllegalArgumentException.class, Compare.exists("articles", "a")::withPrefix);
  }

  private boolean holds(Compare compare) {
    return kv.transaction(Transaction.when(compare)).succeeded();
  }

  @Test
  void nestedRangeReadsSeeEarlierWritesButComparisonsDoNot() {
    var range = ScanOptions.prefix("n/");
    var inner =
        Transaction.when(Compare.absent("n/").withPrefix())
            .then(Op.getRange(range.withDescendingOrder().withLimit(1)), Op.count(range));
    var outer =
        Transaction.when().then(Op.put("n/1", "a"), Op.put("n/2", "b"), Op.transaction(inner));
    var result = kv.transaction(outer).results().getLast();
    KeyValue last = kv.get("n/2").kv().orElseThrow();
    assertEquals(
        new OpResult.Transaction(
            true,
            List.of(
                new OpResult.GetRange(List.of(last), true, 1),
                new OpResult.GetRange(List.of(), false, 2))),
        result);
  }

  @Test
  void anOversizedRangeFailsTheWholeTransaction() {
    List.of("big/1", "big/2", "big/3").forEach(key -> kv.put(key, new byte[800_000]));
    var range = ScanOptions.prefix("big/");
    var put = Transaction.when().then(Op.put("marker", ""));
    assertThrows(TooLargeException.class, () -> kv.transaction(put.then(Op.getRange(range))));
    assertFalse(kv.get("marker").found());
    assertTrue(kv.transaction(put.then(Op.getRange(range.withKeysOnly()))).succeeded());
  }

  @Test
  void aTransactionHasAtMostEightLevels() {
    assertTrue(kv.transaction(levels(8)).succeeded());
    assertThrows(IllegalArgumentException.class, () -> levels(9));
  }

  private static Transaction levels(int count) {
    return Transaction.when()
        .then(count == 1 ? Op.put("deep", "") : Op.transaction(levels(count - 1)));
  }

  @Test
  void theHistoryHasTheBranchesThatRan(@TempDir Path directory) throws IOException {
    var inner =
        Op.transaction(
            Transaction.when(Compare.exists("h/0"))
                .then(Op.put("h/1", "1"))
                .otherwise(Op.getRange(ScanOptions.prefix("h/")), Op.put("h/2", "2")));
    var file = directory.resolve("history.jsonl");
    try (var client = SHARED.get().clientBuilder().recordHistory(file).build()) {
      client
          .kv()
          .transaction(
              Transaction.when(Compare.exists("h/0")).then(inner).otherwise(inner, Op.get("h/2")));
    }
    var completions = new ArrayList<String>();
    for (var line : Files.readAllLines(file)) {
      var json = new ObjectMapper().readTree(line);
      completions.add(
          json.path("type").asText()
              + " "
              + json.path("f").asText()
              + " "
              + json.path("key").asText());
    }
    completions.removeIf(line -> line.startsWith("invoke"));
    assertEquals(
        List.of(
            "fail write h/1", "fail write h/2", "fail write h/1", "ok write h/2", "ok read h/2"),
        completions);
    InProcessCli.run("history", "check", file.toString()).expect(0);
  }
}
