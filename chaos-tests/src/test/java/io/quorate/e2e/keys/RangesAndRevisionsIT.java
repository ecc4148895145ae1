package io.quorate.e2e.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.Await;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Bytes;
import io.quorate.client.Compare;
import io.quorate.client.FutureRevisionException;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.ScanOptions;
import io.quorate.client.TooLargeException;
import io.quorate.client.Transaction;
import io.quorate.client.internal.Results;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests ranges and nesting in transactions, and past revisions, with the Java client and the CLI.
 */
@Timeout(300)
class RangesAndRevisionsIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("ranges").inProcess().nodes(1).set("watch.previous_values", "true"));

  private final Kv kv = SHARED.get().client().kv();

  /** The leader replicates the setting in the background, after it has started to serve. */
  @BeforeEach
  void awaitPreviousValues() {
    Await.until(
        "previous values are kept",
        Cluster.TIMEOUT,
        () -> {
          long revision = kv.put("ready", "").revision();
          kv.delete("ready");
          return kv.get("ready", revision).found();
        },
        SHARED.get()::describe);
  }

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
        new Results.Transaction(
            true,
            List.of(
                new Results.GetRange(List.of(last), true, 1),
                new Results.GetRange(List.of(), false, 2))),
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
  void readsReturnTheStateAtARevision() {
    kv.put("p/1", "a");
    long revision = kv.put("p/2", "b").revision();
    var before = kv.scanPage(ScanOptions.prefix("p/")).kvs();
    kv.transaction(
        Transaction.when()
            .then(Op.delete("p/1"), Op.put("p/2", "c"), Op.put("p/3", ""), Op.put("p/4", "")));

    assertEquals(before.getFirst(), kv.get("p/1", revision).kv().orElseThrow());
    assertFalse(kv.async().get(Bytes.utf8("p/3"), revision).join().found());
    var past = ScanOptions.prefix("p/").atRevision(revision);
    try (var cursor = kv.scan(past.withPageBytes(1).withDescendingOrder())) {
      assertIterableEquals(before.reversed(), cursor);
    }
    assertEquals(2, kv.count(past).count());
    assertThrows(FutureRevisionException.class, () -> kv.get("p/1", revision + 2));
    assertThrows(IllegalArgumentException.class, () -> kv.get("p/1", 0));
    assertThrows(IllegalArgumentException.class, () -> Op.getRange(past));

    assertEquals("a\n", cli(0, "kv get p/1 --at-revision " + revision));
    assertEquals("p/1\ta\np/2\tb\n", cli(0, "kv get p/ --prefix --at-revision " + revision));
    assertEquals("2\n", cli(0, "kv scan p/ --count-only --at-revision " + revision));
    cli(2, "kv scan p/ --at-revision 0");
  }

  @Test
  void aWatchPrintsPreviousValues() throws IOException {
    long first = kv.put("w", "a").revision();
    kv.put("w", "b");
    kv.delete("w");
    assertEquals(
        "%d\tPUT\tw\ta\n%d\tPUT\tw\tb\ta\n%d\tDELETE\tw\t\tb\n"
            .formatted(first, first + 1, first + 2),
        cli(0, "watch w --previous --limit 3 --start-revision " + first));
    var json = cli(0, "watch w --previous --limit 1 -o json --start-revision " + (first + 1));
    assertEquals("a", new ObjectMapper().readTree(json).at("/previous/value").asText());
  }

  private static String cli(int exitCode, String command) {
    var line = command + " --endpoints " + SHARED.get().node(1).address();
    return InProcessCli.run(line.split(" ", -1)).expect(exitCode).out();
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
    InProcessCli.run("drill", "check", file.toString()).expect(0);
  }
}
