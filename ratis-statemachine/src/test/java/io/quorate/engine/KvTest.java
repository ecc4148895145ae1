package io.quorate.engine;

import static io.quorate.engine.Driver.reason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Compare;
import io.quorate.command.KeyValue;
import io.quorate.command.KvOperation;
import io.quorate.command.Precondition;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Result;
import io.quorate.digest.DigestMark;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class KvTest extends EngineFixture {
  private static final Bytes KEY = Bytes.utf8("key");
  private static final Command PUT = new KvOperation.Put(KEY, Bytes.utf8("v"));
  private static final Command DELETE = new KvOperation.Delete(KEY);

  @Test
  void recreatedKeyRestartsAtVersionOne() {
    driver.run(PUT);
    driver.run(PUT);
    driver.run(DELETE);
    assertEquals(new Result.PutDone(1, 5, null), driver.run(PUT));
    var results =
        driver.entry(
            ProposedCommand.of(DELETE),
            ProposedCommand.of(PUT),
            ProposedCommand.of(DELETE),
            ProposedCommand.of(PUT));
    assertEquals(new Result.PutDone(1, 7, null), results.get(1).result());
    assertEquals(new Result.PutDone(1, 9, null), results.get(3).result());
  }

  @Test
  void failedPreconditionReportsTheCurrentVersion() {
    driver.run(PUT);
    var put = new KvOperation.Put(KEY, Bytes.EMPTY, Precondition.version(7), 0, false);
    var rejected = (Result.Rejected) driver.run(put);
    assertEquals(1, rejected.currentVersion());
    assertEquals(
        "expected key key version 7; it has version 1, created at revision 2", rejected.message());
    var again = new KvOperation.Put(KEY, Bytes.EMPTY, new Precondition(false, 1, 2), 0, true);
    assertEquals(
        new Result.PutDone(2, 2, new KeyValue(KEY, Bytes.utf8("v"), 1, 0, 2, 2, KeyValue.NO_TTL)),
        driver.run(again));
  }

  @Test
  void rangeDeletesInATransactionShareOneChunkLimit() {
    for (int i = 0; i < 1010; i++) {
      driver.put("k%04d".formatted(i), "v");
    }
    var all = new KvOperation.DeleteRange(Bytes.utf8("k"), Bytes.EMPTY, 1000);
    var few = new KvOperation.DeleteRange(Bytes.utf8("k"), Bytes.EMPTY, 4);
    var done =
        (Result.TransactionDone)
            driver.run(new KvOperation.Transaction(List.of(), List.of(few, all, few), List.of()));
    assertEquals(
        List.of(
            new Result.RangeDeleted(4, true, Bytes.utf8("k0004")),
            new Result.RangeDeleted(996, true, Bytes.utf8("k1000")),
            new Result.RangeDeleted(0, true, Bytes.utf8("k1000"))),
        done.results());
  }

  @Test
  void rejectsATransactionThatReadsTooManyBytes() {
    var steps = new ArrayList<KvOperation.Step>();
    steps.add(new KvOperation.Put(Bytes.utf8("other"), Bytes.EMPTY));
    for (int i = 0; i < 3; i++) {
      steps.add(new KvOperation.Get(KEY));
    }
    driver.run(new KvOperation.Put(KEY, Bytes.wrap(new byte[1 << 20])));
    assertEquals(
        Result.Reason.INVALID,
        reason(driver.run(new KvOperation.Transaction(List.of(), steps, List.of()))));
    try (StateView view = driver.engine.view()) {
      assertTrue(view.get(Bytes.utf8("other")).isEmpty());
    }
  }

  @Test
  void aValueComparisonFailsForAnAbsentKey() {
    for (Compare.Relation relation : Compare.Relation.values()) {
      var compare = new Compare(KEY, Compare.Target.VALUE, relation, 0, Bytes.EMPTY);
      var done =
          (Result.TransactionDone)
              driver.run(new KvOperation.Transaction(List.of(compare), List.of(), List.of()));
      assertFalse(done.succeeded());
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
