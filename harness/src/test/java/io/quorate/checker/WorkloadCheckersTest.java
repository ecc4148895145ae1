package io.quorate.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the counter, bank, lock and scan checkers with valid histories and with each kind of
 * violation.
 */
class WorkloadCheckersTest {
  private static void assertKinds(Checker checker, HistoryBuilder ops, String... kinds) {
    var report = checker.check(ops.history());
    assertEquals(List.of(kinds), HistoryBuilder.kinds(report), report::toString);
    assertEquals(List.of(), report.unknowns());
  }

  private static HistoryBuilder add(
      HistoryBuilder ops, long from, long to, long amount, Outcome outcome) {
    return ops.add(OperationKind.ADD, amount, amount, outcome, from, to);
  }

  @Test
  void boundsACounterByAcknowledgedAndInvokedAdds() {
    var checker = new CounterChecker(InitialState.ABSENT);
    var ops =
        add(add(new HistoryBuilder(), 0, 1, 5, Outcome.OK), 2, Long.MAX_VALUE, 2, Outcome.INFO);
    add(add(ops, 2, 3, 100, Outcome.FAIL), 6, 7, -1, Outcome.OK);
    assertKinds(checker, ops.read(4, 5, 7L).read(4, 5, 5L).read(8, 9, 6L).read(8, 9, 4L));
    assertKinds(checker, ops.read(8, 9, 3L), "lost-write");
    assertKinds(checker, ops.read(8, 9, 7L), "duplicate-application", "lost-write");
  }

  @Test
  void reportsUnknownForACounterWithUnknownInitialValue() {
    var ops = add(new HistoryBuilder(), 0, 1, 5, Outcome.OK).read(2, 3, 7L);
    assertEquals(
        1, new CounterChecker(InitialState.UNKNOWN).check(ops.history()).unknowns().size());
  }

  private static HistoryBuilder balances(
      HistoryBuilder ops, long from, Map<String, Long> balances) {
    return ops.on(null, OperationKind.BALANCES, null, balances, Outcome.OK, from, from + 1);
  }

  @Test
  void detectsAChangedBankTotal() {
    var ops =
        balances(
            balances(new HistoryBuilder(), 0, Map.of("a", 5L, "b", 5L)),
            2,
            Map.of("a", 3L, "b", 7L));
    assertKinds(new BankChecker(), ops);
    assertKinds(new BankChecker(), balances(ops, 4, Map.of("a", 3L, "b", 5L)), "bank-total");
  }

  private static HistoryBuilder acquire(HistoryBuilder ops, long from, long to, long fence) {
    return ops.add(OperationKind.ACQUIRE, null, fence, Outcome.OK, from, to);
  }

  @Test
  void detectsTwoLockHolders() {
    var ops = acquire(new HistoryBuilder(), 0, 1, 1).fenced(1L, 50L);
    assertKinds(new MutualExclusionChecker(), acquire(ops, 40, 51, 2).fenced(2L, 80L));
    assertKinds(new MutualExclusionChecker(), acquire(ops, 60, 61, 3), "mutual-exclusion");
  }

  @Test
  void doesNotTreatAGrantReceivedAfterExpiryAsHeld() {
    var ops =
        acquire(acquire(new HistoryBuilder(), 60, 70, 2).fenced(2L, 90L), 10, 80, 1)
            .fenced(1L, 50L);
    assertKinds(new MutualExclusionChecker(), ops);
    assertKinds(
        new MutualExclusionChecker(), acquire(ops, 75, 85, 3).fenced(3L, 84L), "mutual-exclusion");
  }

  @Test
  void requiresIncreasingFencingTokens() {
    assertKinds(
        new MutualExclusionChecker(),
        acquire(acquire(new HistoryBuilder(), 0, 1, 2), 2, 3, 1),
        "fence-order");
    assertKinds(
        new MutualExclusionChecker(),
        acquire(acquire(new HistoryBuilder(), 0, 1, 2), 2, 3, 2),
        "fence-reused");
  }

  @Test
  void detectsAWriteWithAStaleFencingToken() {
    var ops =
        new HistoryBuilder().write(0, 1, "a").fenced(1L, null).write(2, 3, "b").fenced(2L, null);
    assertKinds(new MutualExclusionChecker(), ops);
    assertKinds(
        new MutualExclusionChecker(), ops.write(4, 5, "c").fenced(1L, null), "fenced-write");
  }

  private static HistoryBuilder page(HistoryBuilder ops, long from, long index, String... keys) {
    return ops.on(null, OperationKind.SCAN, null, List.of(keys), Outcome.OK, from, from + 1)
        .page("s", index);
  }

  @Test
  void requiresTheRequestedOrderOfADescendingScan() {
    var history =
        new HistoryBuilder()
            .on(null, OperationKind.SCAN, "descending", List.of("c", "b"), Outcome.OK, 0, 1)
            .page("s", 7);
    assertKinds(new ScanSnapshotChecker(), history);
    assertKinds(new ScanSnapshotChecker(), page(history, 2, 7, "d"), "scan-order");
  }

  @Test
  void requiresOrderedScanPagesFromOneSnapshot() {
    assertKinds(
        new ScanSnapshotChecker(), page(page(new HistoryBuilder(), 0, 7, "a", "b"), 2, 7, "c"));
    assertKinds(
        new ScanSnapshotChecker(),
        page(page(new HistoryBuilder(), 0, 7, "a", "b"), 2, 8, "c"),
        "scan-not-pinned");
    assertKinds(
        new ScanSnapshotChecker(),
        page(page(new HistoryBuilder(), 0, 7, "a", "b"), 2, 7, "b"),
        "scan-order");
  }
}
