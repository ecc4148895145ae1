package io.quorate.engine;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.change.ChangeLog;
import io.quorate.change.ChangeLogRetention;
import io.quorate.change.ChangeRecord;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine.EngineStats;
import io.quorate.proto.internal.v1.Change;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import io.quorate.store.WorkBudget;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangeLogTest extends EngineFixture {
  @Test
  void fullDisksAlsoTrimTheLastRevision() {
    driver.run(new Command.Configure(0, 0, 0, 0, 0, 0).withFlags(true, true, true));
    driver.put("k", "v");
    driver.timeMs += 2 * ChangeLogRetention.FULL_DISK_AGE_MS;
    driver.run(new Command.Noop());
    try (StateView view = driver.engine.view()) {
      assertEquals(view.operations() + 1, view.firstChange());
    }
  }

  @Test
  void recordsChangesInOrderAndMarksTheLastOfEachOperation() {
    driver.entry(
        ProposedCommand.of(new Command.Noop()),
        ProposedCommand.of(
            TestOperations.transaction(
                List.of(),
                List.of(
                    TestOperations.put(Bytes.utf8("a"), Bytes.utf8("1")),
                    TestOperations.delete(Bytes.utf8("a")),
                    TestOperations.delete(Bytes.utf8("absent"))),
                List.of())),
        ProposedCommand.of(TestOperations.grantLease(3, 1_000)));
    List<ChangeRecord> changes = changes(0);
    assertEquals(List.of(1L, 2L, 3L), changes.stream().map(ChangeRecord::counter).toList());
    assertEquals(
        List.of(1, 1, 2), changes.stream().map(record -> record.change().getOperation()).toList());
    assertEquals(
        List.of(false, true, true),
        changes.stream().map(record -> record.change().getLast()).toList());
    Change put = changes.getFirst().change();
    assertEquals("1", put.getPut().getValue().toStringUtf8());
    assertEquals(1, put.getIndex());
    assertEquals(driver.timeMs, put.getTimeMs());
    assertEquals("a", changes.get(1).change().getDelete().getKey().toStringUtf8());
    assertTrue(changes.get(1).change().getDelete().getValue().isEmpty());
    assertEquals("granted", changes.get(2).change().getLease().getKind());
  }

  @Test
  void closingASegmentCountsAFixedAmountOfWork(@TempDir Path other) {
    var limits = new ChangeLogRetention(1_000_000, 1_000_000, 6_400, false, false);
    try (RocksStore store = new StateDirectory(other).open(StoreOptions.SMALL)) {
      ChangeLog log = ChangeLog.open(store);
      var first = new Batch(store, 1, 1, 1, 1, new RecordHasher());
      log.lease(1, 1_000, "granted", first);
      log.endOperation(first, 0, 0, null, null);
      log.endEntry(first, limits);

      var second = new Batch(store, 1, 2, 101, 101, new RecordHasher());
      WorkBudget budget = second.budget();

      log.beginEntry(second, limits);
      // A unit is 1,024 written bytes, and the segment counts as one record of 33 bytes.
      long remaining = WorkBudget.OPERATION_UNITS - 2;
      assertFalse(budget.isExhaustedAfter(remaining, 1024 - 34));
      assertTrue(budget.isExhaustedAfter(remaining, 1024 - 33));
      log.endEntry(second, limits);
      assertTrue(second.hasWritten(ColumnFamily.META, Keyspace.changeSegment(1)));
    }
  }

  @Test
  void theLastRevisionCanBeExemptFromTheAgeLimit(@TempDir Path other) {
    var limits = new ChangeLogRetention(1_000_000, 1_000_000, 1_000, false, true);
    try (RocksStore store = new StateDirectory(other).open(StoreOptions.SMALL)) {
      ChangeLog log = ChangeLog.open(store);
      long[] revisions = {2, 3, 3, 3, 4};
      long[] trimmed = {0, 2, 2, 2, 3};
      for (int i = 0; i < revisions.length; i++) {
        var batch = new Batch(store, 1, i + 1, i * 5_000L, 1, new RecordHasher());
        log.beginEntry(batch, limits);
        log.lease(i, 1_000, "granted", batch);
        log.endOperation(batch, 0, revisions[i], null, null);
        log.endEntry(batch, limits);
        assertEquals(trimmed[i], log.lastTrimmed().revision(), "entry " + i);
      }
    }
  }

  @Test
  void recordsTheResultOfASessionOperationThatChangesNothing() {
    long session = driver.openSession();
    driver.run(session, 4, 0, TestOperations.delete(Bytes.utf8("absent")));
    driver.run(session, 4, 0, TestOperations.delete(Bytes.utf8("absent")));
    List<ChangeRecord> changes = changes(2);
    assertEquals(1, changes.size(), "a duplicate records no change");
    Change change = changes.getFirst().change();
    assertEquals(session, change.getRequest().getSessionId());
    assertEquals(4, change.getRequest().getSequence());
    assertTrue(change.getLast() && change.hasResult());
    assertFalse(change.getResult().getDelete().getDeleted());
    assertEquals(Change.KindCase.KIND_NOT_SET, change.getKindCase());
  }

  @Test
  void recordsADeleteOfAnAbsentKey() {
    var delete = ProposedCommand.of(TestOperations.delete(Bytes.utf8("absent")));

    driver.entry(delete);
    Change change = changes(0).getFirst().change();
    assertEquals("absent", change.getDeleteTargets(0).getKey().toStringUtf8());
  }

  @Test
  void retainsAtMostTheConfiguredNumberOfChanges() {
    driver.run(new Command.Configure(100, 0, 0, 0, 0, 0));
    for (int i = 1; i <= 1000; i++) {
      driver.put("k" + i % 7, "v");
      try (StateView view = driver.engine.view()) {
        long kept = view.operations() - view.firstChange() + 1;
        assertTrue(kept <= 100 && kept >= Math.min(i, 97), "kept " + kept + " of " + i);
      }
    }
    List<ChangeRecord> changes = changes(0);
    assertEquals(1000, changes.getLast().counter());
    try (StateView view = driver.engine.view()) {
      assertEquals(view.firstChange(), changes.getFirst().counter());
      assertEquals(view.operations() - view.firstChange() + 1, changes.size());
    }
  }

  @Test
  void trimsAnEntryThatAloneExceedsTheLimit() {
    driver.run(new Command.Configure(10, 0, 0, 0, 0, 0));
    ProposedCommand put = ProposedCommand.of(TestOperations.put(Bytes.utf8("a"), Bytes.EMPTY));
    driver.entry(Collections.nCopies(50, put).toArray(ProposedCommand[]::new));
    assertEquals(List.of(), changes(0));
    driver.put("b", "1");
    assertEquals(List.of(51L), changes(0).stream().map(ChangeRecord::counter).toList());
  }

  @Test
  void limitsRetentionBySizeAndAge() {
    driver.run(new Command.Configure(0, 20_000, 0, 0, 0, 0));
    for (int i = 0; i < 100; i++) {
      driver.run(TestOperations.put(Bytes.utf8("a"), Bytes.wrap(new byte[1000])));
      assertTrue(driver.engine.stats().changeBytes() <= 20_000);
    }
    assertTrue(driver.engine.stats().changeBytes() > 15_000);
    driver.run(new Command.Configure(0, 0, 64_000, 0, 0, 0));
    driver.timeMs += 10_000;
    driver.put("a", "old");
    driver.timeMs += 64_000 + 1_000;
    driver.put("a", "new");
    driver.timeMs += 1_000;
    driver.put("a", "newer");
    List<ChangeRecord> changes = changes(0);
    assertEquals(
        List.of("new", "newer"),
        changes.stream()
            .map(record -> record.change().getPut().getValue().toStringUtf8())
            .toList());
  }

  @Test
  void readsCanStartAndEndWithinAnEntry() {
    ProposedCommand put =
        ProposedCommand.of(TestOperations.put(Bytes.utf8("a"), Bytes.wrap(new byte[1 << 20])));
    applyInOneEntry(Collections.nCopies(7, put));
    driver.put("b", "1");
    applyInOneEntry(Collections.nCopies(3, put));
    for (long from = 0; from <= 11; from++) {
      long first = Math.max(1, from);
      assertEquals(
          LongStream.rangeClosed(first, Math.min(11, first + 1)).boxed().toList(),
          counters(from, 2),
          "from " + from);
    }
    assertEquals(List.of(2L, 3L, 4L, 5L), counters(2, 1000), "4 MiB");
    assertEquals(List.of(8L, 9L, 10L, 11L), counters(8, 1000));
    assertEquals(List.of(), counters(12, 1000));
  }

  /** Applies the puts as one tentative entry, so that none of them is deferred. */
  private void applyInOneEntry(List<ProposedCommand> commands) {
    var entry = new Entry(Entry.VERSION, driver.timeMs, driver.timeMs, commands, true, 0);
    var _ = driver.engine.apply(1, ++driver.index, entry);
  }

  private List<Long> counters(long from, int limit) {
    try (StateView view = driver.engine.view()) {
      return view.changes(from, limit).stream().map(ChangeRecord::counter).toList();
    }
  }

  @Test
  void viewOpenedBeforeATrimSeesNoGap() {
    driver.run(new Command.Configure(100, 0, 0, 0, 0, 0));
    for (int i = 0; i < 90; i++) {
      driver.put("a", "v");
    }
    try (StateView old = driver.engine.view()) {
      for (int i = 0; i < 2000; i++) {
        driver.put("a", "v");
        if (i % 50 == 0) {
          driver.engine.flush();
        }
      }
      driver.engine.flush();
      List<Long> seen = old.changes(1, 1000).stream().map(ChangeRecord::counter).toList();
      for (int i = 1; i < seen.size(); i++) {
        assertEquals(seen.get(i - 1) + 1, seen.get(i));
      }
    }
  }

  @Test
  void trimmingReclaimsDiskSpace() {
    driver.run(new Command.Configure(100, 0, 0, 0, 0, 0));
    // Use random values, so that compression does not shrink the files.
    Random random = new Random(1);
    byte[] value = new byte[1000];
    for (int i = 1; i <= 4000; i++) {
      random.nextBytes(value);
      driver.run(TestOperations.put(Bytes.utf8("a"), Bytes.wrap(value.clone())));
      if (i % 100 == 0) {
        driver.engine.flush();
      }
    }
    long written = 4000L * value.length;
    // Files are dropped only after background compaction has moved them out of level 0.
    await()
        .until(() -> {
          driver.put("a", "v");
          driver.engine.flush();
          return driver.engine.stats().diskBytes() < written / 4;
        });
    assertEquals(100, changes(0).size(), 3);
  }

  /**
   * Checks that compaction deletes SST files of expired change log records even if the files are
   * still in level 0. RocksDB can leave up to seven files in that level when writes stop.
   */
  @Test
  void compactionReclaimsTrimmedChangesImmediately() {
    Random random = new Random(1);
    byte[] value = new byte[100_000];
    for (int i = 1; i <= 60; i++) {
      random.nextBytes(value);
      driver.run(TestOperations.put(Bytes.utf8("a"), Bytes.wrap(value.clone())));
      if (i % 10 == 0) {
        driver.engine.flush();
      }
    }
    driver.run(new Command.Configure(1, 1, 0, 0, 0, 0));
    for (int i = 0; i < 10; i++) {
      driver.put("a", "v");
    }
    driver.engine.flush();
    driver.engine.dropTrimmedChanges();
    assertTrue(driver.engine.stats().diskBytes() < 1_000_000, driver.engine.stats()::toString);
  }

  @Test
  void oneEntryTrimsABoundedNumberOfSegments() {
    for (int i = 0; i < 60; i++) {
      driver.timeMs += 24L * 3600 * 1000 / 64;
      driver.put("a", "v");
    }
    driver.run(new Command.Configure(1, 0, 0, 0, 0, 0));
    long kept = changes(0).size();
    assertTrue(kept > 20 && kept < 60, "kept " + kept);
    for (int i = 0; i < 5; i++) {
      driver.run(new Command.Noop());
    }
    assertTrue(changes(0).size() <= 1);
  }

  @Test
  void theCountersSurviveARestart() {
    driver.run(new Command.Configure(100, 0, 0, 0, 0, 0));
    for (int i = 0; i < 150; i++) {
      driver.put("a", "v");
    }
    EngineStats before = driver.engine.stats();
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    EngineStats after = driver.engine.stats();
    assertEquals(before.firstChange(), after.firstChange());
    assertEquals(before.nextChange(), after.nextChange());
    assertEquals(before.changeBytes(), after.changeBytes());
    assertEquals(3, changes(149, 10).getFirst().change().getPut().getVersion() - 146);
    assertEquals(2, changes(149, 10).size());
    assertEquals(1, changes(149, 1).size());
    assertEquals(0, changes(1, 0).size());
  }

  @Test
  void thePositionsOfTheLastAndTheLastTrimmedChangeSurviveARestart() {
    driver.run(new Command.Configure(2, 1 << 20, Long.MAX_VALUE, 60_000, 100, 1 << 20));
    for (int i = 0; i < 4; i++) {
      driver.put("k", "v");
    }
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    driver.run(TestOperations.grantLease(3, 1_000));
    try (StateView view = driver.engine.view()) {
      assertEquals(4, view.lastTrimmedChange().index());
      assertEquals(view.revision() - 1, view.lastTrimmedChange().revision());
      assertEquals(6, view.lastChange().index());
      assertEquals(view.revision(), view.lastChange().revision());
    }
  }

  private List<ChangeRecord> changes(long from) {
    return changes(from, 10_000);
  }

  private List<ChangeRecord> changes(long from, int limit) {
    try (StateView view = driver.engine.view()) {
      return view.changes(from, limit);
    }
  }
}
