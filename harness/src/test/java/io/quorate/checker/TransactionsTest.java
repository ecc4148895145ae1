package io.quorate.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import io.quorate.testing.TestSeed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the list-append checker with one injected anomaly of each kind. */
class TransactionsTest {
  private static List<Object> append(String key, long value) {
    return List.of("append", key, value);
  }

  private static List<Object> read(String key, Long... values) {
    return List.of("r", key, List.of(values));
  }

  private static final class Txns {
    private final HistoryBuilder ops = new HistoryBuilder();

    Txns ok(long from, long to, Object... microOperations) {
      return add(Outcome.OK, from, to, microOperations);
    }

    Txns add(Outcome outcome, long from, long to, Object... microOperations) {
      ops.on(
          null,
          OperationKind.TXN,
          Arrays.stream(microOperations).toList(),
          Arrays.stream(microOperations).toList(),
          outcome,
          from,
          to);
      return this;
    }

    CheckResult report() {
      return new ListAppendChecker().check(ops.history());
    }
  }

  private static void assertKinds(Txns txns, String... kinds) {
    assertEquals(
        List.of(kinds), HistoryBuilder.kinds(txns.report()), () -> txns.report().toString());
  }

  @Test
  void aSerializableHistoryIsAccepted() {
    assertKinds(
        new Txns()
            .ok(0, 5, append("x", 1))
            .ok(0, 6, append("x", 2), append("y", 1))
            .ok(7, 9, read("x", 1L, 2L), read("y", 1L), append("y", 2))
            .add(Outcome.FAIL, 7, 9, append("x", 3))
            .add(Outcome.INFO, 7, Long.MAX_VALUE, append("x", 4))
            .ok(10, 11, read("y", 1L, 2L), read("x", 1L, 2L, 4L)));
  }

  @Test
  void anAbortedReadIsG1a() {
    assertKinds(new Txns().add(Outcome.FAIL, 0, 1, append("x", 1)).ok(2, 3, read("x", 1L)), "G1a");
  }

  @Test
  void anIntermediateReadIsG1b() {
    assertKinds(
        new Txns()
            .ok(0, 9, append("x", 1), append("x", 2))
            .ok(1, 8, read("x", 1L))
            .ok(10, 11, read("x", 1L, 2L)),
        "G-single",
        "G1b");
  }

  @Test
  void detectsIncompatibleOrders() {
    assertKinds(
        new Txns()
            .ok(0, 9, append("x", 1))
            .ok(0, 9, append("x", 2))
            .ok(0, 9, read("x", 1L, 2L))
            .ok(0, 9, read("x", 2L, 1L)),
        "incompatible-order");
  }

  @Test
  void writesInACycleAreG0() {
    assertKinds(
        new Txns()
            .ok(0, 9, append("x", 1), append("y", 2))
            .ok(0, 9, append("x", 2), append("y", 1))
            .ok(10, 11, read("x", 1L, 2L), read("y", 1L, 2L)),
        "G0");
  }

  @Test
  void circularInformationFlowIsG1c() {
    assertKinds(
        new Txns().ok(0, 9, append("x", 1), read("y", 1L)).ok(0, 9, append("y", 1), read("x", 1L)),
        "G1c");
  }

  @Test
  void readSkewIsGSingle() {
    assertKinds(
        new Txns()
            .ok(0, 9, append("x", 1), append("y", 1))
            .ok(0, 9, read("x", 1L), read("y"))
            .ok(10, 11, read("y", 1L)),
        "G-single");
  }

  @Test
  void writeSkewIsG2() {
    assertKinds(
        new Txns()
            .ok(0, 9, read("x"), append("y", 1))
            .ok(0, 9, read("y"), append("x", 1))
            .ok(10, 11, read("x", 1L), read("y", 1L)),
        "G2");
  }

  @Test
  void detectsALostUpdate() {
    assertKinds(
        new Txns()
            .ok(0, 9, read("x"), append("x", 1))
            .ok(0, 9, read("x"), append("x", 2))
            .ok(10, 11, read("x", 1L, 2L)),
        "G-single",
        "lost-update");
  }

  @Test
  void aStaleReadIsACycleWithRealTime() {
    assertKinds(
        new Txns().ok(0, 1, append("x", 1)).ok(2, 3, read("x")).ok(4, 5, read("x", 1L)),
        "G-single-realtime");
  }

  @Test
  void detectsALostAppend() {
    assertKinds(
        new Txns().ok(0, 1, append("x", 1)).ok(2, 3, read("x")), "G-single-realtime", "lost-write");
  }

  @Test
  void detectsADuplicateElement() {
    assertKinds(
        new Txns().ok(0, 1, append("x", 1)).ok(2, 3, read("x", 1L, 1L)), "duplicate-application");
  }

  @Test
  void detectsAnElementThatWasNeverAppended() {
    assertKinds(new Txns().ok(2, 3, read("x", 7L)), "never-written");
  }

  @Test
  void aTransactionSeesItsOwnAppends() {
    assertKinds(new Txns().ok(0, 1, append("x", 1), read("x")), "internal");
    assertKinds(new Txns().ok(0, 1, append("x", 1)).ok(0, 9, read("x"), read("x", 1L)), "internal");
  }

  @Test
  void reportsUnknownForNonUniqueElements() {
    var report = new Txns().ok(0, 1, append("x", 1)).ok(2, 3, append("x", 1)).report();
    assertEquals(1, report.unknowns().size());
  }

  @Test
  void acceptsRandomSerialExecutionsUnlessAnAppendDisappears() {
    long seed = TestSeed.value();
    var random = new Random(seed);
    for (var round = 0; round < 300; round++) {
      var txns = new Txns();
      var lists = new HashMap<String, List<Long>>();
      for (var i = 0; i < 40; i++) {
        execute(txns, lists, i, random);
      }
      assertTrue(txns.report().isValid(), () -> "seed " + seed + ": " + txns.report());
      var any = lists.entrySet().stream().filter(each -> !each.getValue().isEmpty()).findFirst();
      if (any.isPresent()) {
        var shorter = any.get().getValue();
        txns.ok(10_000, 10_001, read(any.get().getKey(), shorter.toArray(Long[]::new)));
        shorter.remove(shorter.size() - 1);
        txns.ok(10_002, 10_003, read(any.get().getKey(), shorter.toArray(Long[]::new)));
        assertTrue(!txns.report().violations().isEmpty(), () -> "seed " + seed);
      }
    }
  }

  private static void execute(Txns txns, Map<String, List<Long>> lists, int i, Random random) {
    var microOperations = new ArrayList<@Nullable Object>();
    var scenario = random.nextInt(10);
    var scratch = new HashMap<String, List<Long>>();
    lists.forEach((key, list) -> scratch.put(key, new ArrayList<>(list)));
    for (var j = 0; j < 1 + random.nextInt(4); j++) {
      var key = "k" + random.nextInt(3);
      var list = scratch.computeIfAbsent(key, absent -> new ArrayList<>());
      if (random.nextBoolean()) {
        list.add(100L * i + j);
        microOperations.add(append(key, 100L * i + j));
      } else {
        microOperations.add(List.of("r", key, List.copyOf(list)));
      }
    }
    if (scenario > 1) {
      lists.putAll(scratch);
    }
    var outcome = scenario == 0 ? Outcome.FAIL : scenario < 4 ? Outcome.INFO : Outcome.OK;
    var to = outcome == Outcome.INFO ? Long.MAX_VALUE : 100L * i + random.nextInt(300);
    txns.ops.on(
        null,
        OperationKind.TXN,
        microOperations,
        microOperations,
        outcome,
        100L * i - random.nextInt(300),
        to);
  }
}
