package io.quorate.checker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests the register checkers with valid single-key histories and with injected anomalies. */
class RegisterCheckersTest {
  private static CheckResult linearizable(HistoryBuilder ops) {
    return new LinearizabilityChecker(InitialState.ABSENT).check(ops.history());
  }

  private static void assertValid(HistoryBuilder ops) {
    for (var checker : Checker.all(InitialState.ABSENT)) {
      var report = checker.check(ops.history());
      assertTrue(report.isValid(), report::toString);
    }
  }

  private static void assertViolations(HistoryBuilder ops, String... kinds) {
    var found =
        Checker.all(InitialState.ABSENT).stream()
            .flatMap(checker -> HistoryBuilder.kinds(checker.check(ops.history())).stream())
            .toList();
    assertEquals(List.of(kinds), found);
  }

  @Test
  void concurrentOperationsMayTakeEffectInAnyOrder() {
    assertValid(
        new HistoryBuilder().write(0, 10, "a").write(1, 9, "b").read(2, 8, null).read(11, 12, "a"));
    assertValid(
        new HistoryBuilder()
            .write(0, 10, "a")
            .read(1, 2, "a")
            .read(3, 4, "a")
            .cas(11, 12, "a", "b"));
  }

  @Test
  void allowsAnIndeterminateWriteToTakeEffectLateOrNever() {
    assertValid(new HistoryBuilder().indeterminateWrite(0, "a").read(5, 6, null).read(7, 8, "a"));
    assertValid(
        new HistoryBuilder()
            .indeterminateWrite(0, "a")
            .write(5, 6, "b")
            .read(7, 8, "b")
            .read(9, 10, "a"));
    assertViolations(
        new HistoryBuilder().indeterminateWrite(0, "a").read(5, 6, "a").read(7, 8, null),
        "not-linearizable");
  }

  @Test
  void detectsAStaleRead() {
    assertViolations(
        new HistoryBuilder().write(0, 1, "a").write(2, 3, "b").read(4, 5, "a").read(6, 7, "b"),
        "not-linearizable",
        "stale-read");
  }

  @Test
  void detectsALostWrite() {
    assertViolations(
        new HistoryBuilder().write(0, 1, "a").read(4, 5, null), "not-linearizable", "lost-write");
  }

  @Test
  void detectsAReadOfAFailedOrUnwrittenValue() {
    assertViolations(
        new HistoryBuilder().failedWrite(0, 1, "a").read(4, 5, "a"), "not-linearizable");
    assertViolations(new HistoryBuilder().read(4, 5, "a"), "not-linearizable");
  }

  @Test
  void detectsACompareAndSetOnTheWrongValue() {
    assertViolations(new HistoryBuilder().write(0, 1, "a").cas(2, 3, "b", "c"), "not-linearizable");
    assertValid(new HistoryBuilder().write(0, 1, "a").cas(2, 3, "a", "c").read(4, 5, "c"));
    assertViolations(
        new HistoryBuilder().cas(0, 1, null, "a").cas(2, 3, null, "b"), "not-linearizable");
  }

  @Test
  void aDeletedKeyIsAbsent() {
    assertValid(
        new HistoryBuilder().write(0, 1, "a").delete(2, 3).read(4, 5, null).cas(6, 7, null, "b"));
    assertViolations(
        new HistoryBuilder().write(0, 1, "a").delete(2, 3).read(4, 5, "a"),
        "not-linearizable",
        "lost-write");
  }

  @Test
  void detectsAnOverwrittenValueThatReappears() {
    assertViolations(
        new HistoryBuilder().write(0, 1, "a").write(2, 9, "b").read(3, 4, "b").read(5, 6, "a"),
        "not-linearizable");
  }

  @Test
  void distinguishesWritesOfTheSameValueByVersion() {
    assertValid(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(1)
            .write(2, 3, "a")
            .version(2)
            .read(4, 5, "a")
            .version(2));
    assertViolations(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(1)
            .write(2, 3, "a")
            .version(2)
            .read(4, 5, "a")
            .version(1),
        "not-linearizable",
        "lost-write");
    assertViolations(
        new HistoryBuilder().write(0, 1, "a").version(2).write(2, 3, "b").version(1),
        "not-linearizable");
  }

  @Test
  void detectsVersionConflicts() {
    assertViolations(
        new HistoryBuilder().write(0, 1, "a").version(1).write(2, 3, "b").version(1),
        "version-conflict");
    assertViolations(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(1)
            .indeterminateWrite(0, "b")
            .read(2, 3, "b")
            .version(1),
        "version-conflict");
  }

  @Test
  void acceptsAWriteOnTheExpectedVersion() {
    assertValid(
        new HistoryBuilder().write(0, 1, "a").version(1).write(2, 3, "b").version(2).expecting(1));
    assertValid(
        new HistoryBuilder().write(0, 9, "a").version(1).write(1, 8, "b").version(2).expecting(1));
    assertValid(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(7, 1)
            .write(2, 3, "b")
            .version(7, 2)
            .expecting(7, 0));
    assertValid(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(5, 1)
            .delete(2, 3)
            .write(4, 5, "b")
            .version(9, 1)
            .write(6, 7, "c")
            .version(9, 2)
            .expecting(1));
  }

  @Test
  void detectsAWriteOnAnUnexpectedVersion() {
    var ops =
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(1)
            .write(2, 3, "b")
            .version(2)
            .write(4, 5, "c")
            .version(3)
            .expecting(1);
    assertViolations(ops, "broken-precondition");
    var violation = linearizable(ops).violations().get(0);
    assertEquals(
        "write \"c\" if version 1 (line 3, process 3) was acknowledged with version 3, so it"
            + " replaced write \"b\" (line 2, process 2)",
        violation.explanation());
    assertEquals(
        List.of(2L, 3L), violation.operations().stream().map(Operation::invokeLine).toList());
    assertViolations(
        new HistoryBuilder().write(0, 1, "a").version(2).expecting(2), "broken-precondition");
    assertViolations(
        new HistoryBuilder().indeterminateWrite(0, "a").write(2, 3, "b").version(1).expecting(1),
        "broken-precondition");
  }

  @Test
  void detectsAWriteOnAnUnexpectedGeneration() {
    var ops =
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(5, 1)
            .delete(2, 3)
            .write(4, 5, "b")
            .version(9, 1);
    assertViolations(ops.write(6, 7, "c").version(9, 2).expecting(5, 1), "broken-precondition");
  }

  @Test
  void requiresAWriteToDirectlyFollowItsExpectedVersion() {
    var ops = new HistoryBuilder().write(0, 1, "a").version(1).delete(2, 3);
    ops.write(4, 5, "b").version(2).expecting(1);
    assertViolations(ops, "not-linearizable");
    assertTrue(
        linearizable(ops)
            .violations()
            .get(0)
            .explanation()
            .contains(
                "write \"b\" if version 1 (line 3, process 3) observes a value that delete (line"
                    + " 2"));
    var withoutVersion =
        new HistoryBuilder().write(0, 1, "a").version(1).read(2, 3, "a").delete(4, 5);
    assertViolations(withoutVersion.write(6, 7, "b").version(2).expecting(1), "not-linearizable");
  }

  @Test
  void detectsAnExpectedVersionThatWasNeverWritten() {
    var ops =
        new HistoryBuilder().write(0, 1, "a").version(1).write(4, 5, "c").version(3).expecting(2);
    assertViolations(ops, "not-linearizable");
    assertValid(ops.indeterminateWrite(2, "b"));
  }

  @Test
  void allowsEitherOutcomeOfAnIndeterminateConditionalWrite() {
    var ops =
        new HistoryBuilder().write(0, 1, "a").version(1).indeterminateWrite(2, "b").expecting(1);
    assertValid(ops.read(5, 6, "a").version(1));
    assertValid(ops.read(7, 8, "b").version(2));
    assertValid(ops.write(9, 10, "c").version(3).expecting(2));
  }

  @Test
  void requiresAConditionalDeleteToReplaceItsExpectedVersion() {
    assertValid(new HistoryBuilder().write(0, 1, "a").version(5, 1).delete(2, 3).expecting(5, 1));
    assertViolations(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(5, 1)
            .write(2, 3, "b")
            .version(5, 2)
            .delete(4, 5)
            .expecting(5, 1),
        "not-linearizable");
  }

  @Test
  void detectsARejectedWriteWhoseVersionMatched() {
    assertValid(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(1)
            .failedWrite(2, 3, "b")
            .version(1)
            .expecting(2));
    assertValid(new HistoryBuilder().failedWrite(2, 3, "b").version(0).expecting(2));
    assertValid(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(7, 1)
            .failedWrite(2, 3, "b")
            .version(1)
            .expecting(5, 1));
    assertViolations(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(1)
            .failedWrite(2, 3, "b")
            .version(1)
            .expecting(1),
        "broken-precondition");
  }

  @Test
  void exemptsWeakerReadsFromLinearizability() {
    assertValid(new HistoryBuilder().write(0, 1, "a").read(4, 5, null).session("s", "eventual"));
  }

  @Test
  void checksReadYourWritesWithinASession() {
    assertViolations(
        new HistoryBuilder()
            .write(0, 1, "a")
            .session("s", "session")
            .read(4, 5, null)
            .session("s", "session"),
        "read-your-writes");
    assertValid(
        new HistoryBuilder()
            .write(0, 1, "a")
            .session("s", "session")
            .read(4, 5, null)
            .session("t", "session"));
  }

  @Test
  void treatsAnUnwrittenKeyAsTheOldestState() {
    assertValid(
        new HistoryBuilder()
            .read(0, 1, null)
            .session("s", "session")
            .write(2, 3, "a")
            .read(4, 5, "a")
            .session("s", "session")
            .delete(6, 7));
  }

  @Test
  void checksMonotonicReadsWithinASession() {
    assertViolations(
        new HistoryBuilder()
            .write(0, 1, "a")
            .write(2, 3, "b")
            .read(4, 5, "b")
            .session("s", "session")
            .read(6, 7, "a")
            .session("s", "session"),
        "monotonic-reads");
    assertViolations(
        new HistoryBuilder()
            .write(0, 1, "a")
            .version(1)
            .write(0, 9, "b")
            .version(2)
            .read(4, 5, "b")
            .version(2)
            .session("s", "session")
            .read(6, 7, "a")
            .version(1)
            .session("s", "session"),
        "monotonic-reads");
  }

  @Test
  void checksMonotonicReadsAcrossConsistencyLevels() {
    for (var level : List.of("linearizable", "lease", "bounded", "eventual", "at_least")) {
      assertViolations(
          new HistoryBuilder()
              .write(0, 1, "a")
              .write(2, 3, "b")
              .read(4, 5, "b")
              .session("s", level)
              .read(6, 7, "a")
              .session("s", "session"),
          "monotonic-reads");
      assertValid(
          new HistoryBuilder()
              .write(0, 1, "a")
              .write(2, 3, "b")
              .read(4, 5, "b")
              .session("s", level)
              .read(6, 7, "a")
              .session("s", "eventual"));
    }
  }

  @Test
  void detectsARejectedLockReportedAsAcquired() {
    assertViolations(
        new HistoryBuilder().cas(0, 1, null, "alice").cas(2, 3, null, "bob").read(4, 5, "alice"),
        "not-linearizable",
        "lost-write");
  }

  @Test
  void checksTheStalenessBound() {
    var ms = 1_000_000L;
    assertValid(
        new HistoryBuilder()
            .write(0, 1, "a")
            .write(90 * ms, 95 * ms, "b")
            .read(100 * ms, 101 * ms, "a")
            .staleness(10));
    assertViolations(
        new HistoryBuilder()
            .write(0, 1, "a")
            .write(80 * ms, 85 * ms, "b")
            .read(100 * ms, 101 * ms, "a")
            .staleness(10),
        "staleness-bound");
  }

  @Test
  void allowsAnyInitialValueIfTheInitialStateIsUnknown() {
    var checker = new LinearizabilityChecker(InitialState.UNKNOWN);
    assertTrue(
        checker.check(new HistoryBuilder().read(0, 1, "x").write(2, 3, "a").history()).isValid());
    assertTrue(
        checker
            .check(new HistoryBuilder().read(0, 1, "x").indeterminateWrite(2, "x").history())
            .isValid());
    var expecting = new HistoryBuilder().write(0, 1, "a").version(6).expecting(5);
    assertTrue(checker.check(expecting.history()).isValid());
    assertFalse(
        checker.check(new HistoryBuilder().read(0, 1, "x").read(2, 3, "y").history()).isValid());
    assertFalse(
        checker.check(new HistoryBuilder().write(0, 1, "a").read(2, 3, "x").history()).isValid());
  }

  @Test
  void reportsUnknownWhenTheBudgetIsExceeded() {
    var ops = new HistoryBuilder();
    var random = new Random(1);
    for (var i = 0; i < 400; i++) {
      var value = "v" + random.nextInt(3);
      if (random.nextBoolean()) {
        ops.write(i, i + 40, value);
      } else {
        ops.read(i, i + 40, value);
      }
    }
    var report = new LinearizabilityChecker(InitialState.ABSENT, 5).check(ops.history());
    assertTrue(report.violations().isEmpty());
    assertFalse(report.isValid());
    assertTrue(report.unknowns().get(0).contains("unknown: budget exceeded"), report::toString);
  }

  @Test
  void listsTheOperationsOfAViolation() {
    var report =
        linearizable(new HistoryBuilder().write(0, 1, "a").write(2, 3, "b").read(4, 5, "a"));
    var violation = report.violations().get(0);
    assertEquals(
        List.of(2L, 3L), violation.operations().stream().map(Operation::invokeLine).toList());
    assertTrue(
        violation
            .explanation()
            .contains("read \"a\" (line 3, process 3) observes a value that write \"b\" (line 2"),
        violation::explanation);
  }

  @Test
  void searchesALongHistoryInSegments() {
    var ops = new HistoryBuilder();
    for (var i = 0; i < 200_000; i++) {
      ops.write(10L * i, 10L * i + 12, "v" + i % 5);
      ops.read(10L * i + 13, 10L * i + 14, "v" + i % 5);
    }
    assertTrue(linearizable(ops).isValid());
    ops.add(OperationKind.READ, null, "v0", Outcome.OK, 5_000_000, 5_000_001);
    assertEquals(List.of("not-linearizable"), HistoryBuilder.kinds(linearizable(ops)));
  }
}
