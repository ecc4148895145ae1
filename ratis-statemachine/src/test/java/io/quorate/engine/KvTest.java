package io.quorate.engine;

import static io.quorate.engine.Driver.reason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.KeyValue;
import io.quorate.command.ProposedCommand;
import io.quorate.digest.DigestMark;
import io.quorate.proto.v1.Compare.TargetCase;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Relation;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class KvTest extends EngineFixture {
  private static final Bytes KEY = Bytes.utf8("key");
  private static final Command PUT = TestOperations.put(KEY, Bytes.utf8("v"));
  private static final Command DELETE = TestOperations.delete(KEY);

  @Test
  void recreatedKeyRestartsAtVersionOne() {
    driver.run(PUT);
    driver.run(PUT);
    driver.run(DELETE);
    assertEquals(TestResults.put(1, 5, null), driver.run(PUT));
    var results =
        driver.entry(
            ProposedCommand.of(DELETE),
            ProposedCommand.of(PUT),
            ProposedCommand.of(DELETE),
            ProposedCommand.of(PUT));
    assertEquals(TestResults.put(1, 7, null), TestResults.withoutRevision(results.get(1).result()));
    assertEquals(TestResults.put(1, 9, null), TestResults.withoutRevision(results.get(3).result()));
  }

  @Test
  void failedPreconditionReportsTheCurrentVersion() {
    driver.run(PUT);
    var put = TestOperations.put(KEY, Bytes.EMPTY, TestOperations.ifVersion(7), 0, false);
    var rejected = driver.run(put).getRejected();
    assertEquals(1, rejected.getCurrentVersion());
    assertEquals(
        "expected key key version 7; it has version 1, created at revision 2",
        rejected.getMessage());
    var again =
        TestOperations.put(KEY, Bytes.EMPTY, TestOperations.precondition(false, 1, 2), 0, true);
    assertEquals(
        TestResults.put(2, 2, new KeyValue(KEY, Bytes.utf8("v"), 1, 0, 2, 2, KeyValue.NO_TTL)),
        driver.run(again));
  }

  @Test
  void rangeDeletesInATransactionShareOneChunkLimit() {
    for (int i = 0; i < 1010; i++) {
      driver.put(String.format(Locale.ROOT, "k%04d", i), "v");
    }
    var all = TestOperations.deleteRange(Bytes.utf8("k"), Bytes.EMPTY, 1000);
    var few = TestOperations.deleteRange(Bytes.utf8("k"), Bytes.EMPTY, 4);
    var done =
        driver
            .run(TestOperations.transaction(List.of(), List.of(few, all, few), List.of()))
            .getTransaction();
    assertEquals(
        List.of(
            TestResults.deleteRange(4, true, Bytes.utf8("k0004")),
            TestResults.deleteRange(996, true, Bytes.utf8("k1000")),
            TestResults.deleteRange(0, true, Bytes.utf8("k1000"))),
        done.getResultsList());
  }

  @Test
  void rejectsATransactionThatReadsTooManyBytes() {
    var steps = new ArrayList<ClientOperation>();
    steps.add(TestOperations.put(Bytes.utf8("other"), Bytes.EMPTY));
    for (int i = 0; i < 3; i++) {
      steps.add(TestOperations.get(KEY));
    }
    driver.run(TestOperations.put(KEY, Bytes.wrap(new byte[1 << 20])));
    assertEquals(
        ErrorCode.TOO_LARGE,
        reason(driver.run(TestOperations.transaction(List.of(), steps, List.of()))));
    try (StateView view = driver.engine.view()) {
      assertTrue(view.get(Bytes.utf8("other")).isEmpty());
    }
  }

  @Test
  void aValueComparisonFailsForAnAbsentKey() {
    for (Relation relation :
        List.of(Relation.EQUAL, Relation.NOT_EQUAL, Relation.LESS, Relation.GREATER)) {
      var compare = TestOperations.compare(KEY, TargetCase.VALUE, relation, 0, Bytes.EMPTY);
      var done =
          driver
              .run(TestOperations.transaction(List.of(compare), List.of(), List.of()))
              .getTransaction();
      assertFalse(done.getSucceeded());
    }
  }

  @Test
  void digestMarksRecordTheRootAfterTheirEntry() {
    for (int i = 0; i < 20; i++) {
      driver.entry(ProposedCommand.of(new Command.DigestMark()), ProposedCommand.of(PUT));
    }
    List<DigestMark> marks = driver.engine.digestMarks();
    assertEquals(16, marks.size());
    assertEquals(20, marks.getLast().index());
    assertEquals(driver.engine.digest().root(), marks.getLast().root().toString());
  }
}
