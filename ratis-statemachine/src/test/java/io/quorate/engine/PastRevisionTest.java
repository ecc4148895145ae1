package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetRange;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests previous values in the change log, reads at past revisions, and their bounds. */
class PastRevisionTest extends EngineFixture {
  private static final Command.Configure OFF = new Command.Configure(0, 0, 0, 0, 0, 0);
  private static final Command.Configure ON = OFF.withFlags(false, true, false);
  private static final Bytes KEY = Bytes.utf8("k");
  private static final Bytes LARGE = Bytes.wrap(new byte[1 << 20]);

  /** The model replays the changes forward, and never looks at their previous records. */
  @Test
  @Tag("integration") // slow
  void pastReadsMatchAModel(@TempDir Path directories) {
    Seeds.check(
        3,
        random -> {
          try (var node = new Driver(directories.resolve("n" + random.nextLong()))) {
            node.run(ON);
            for (int i = 0; i < 150; i++) {
              node.entry(
                  Stream.generate(() -> ProposedCommand.of(randomCommand(random)))
                      .limit(1 + random.nextInt(4))
                      .toArray(ProposedCommand[]::new));
            }
            try (StateView view = node.engine.view()) {
              var model = new TreeMap<Bytes, KeyValue>();
              compare(view, 1, model, random);
              for (var record : view.changes(1, Integer.MAX_VALUE)) {
                var change = record.change();
                if (change.hasPut()) {
                  model.put(Bytes.copyOf(change.getPut().getKey()), withoutTtl(change.getPut()));
                } else if (change.hasDelete()) {
                  model.remove(Bytes.copyOf(change.getDelete().getKey()));
                }
                if (change.getLast()) {
                  compare(view, change.getRevision(), model, random);
                }
              }
            }
          }
        });
  }

  private static void compare(
      StateView view, long revision, NavigableMap<Bytes, KeyValue> model, Random random) {
    Bytes start = randomKey(random);
    Bytes end =
        List.of(Bytes.EMPTY, randomKey(random), start.concat(Bytes.wrap(new byte[1])))
            .get(random.nextInt(3));
    List<KeyValue> inRange =
        model.tailMap(start, true).keySet().stream()
            .filter(key -> end.isEmpty() || key.compareTo(end) < 0)
            .map(model::get)
            .toList();
    GetRange range =
        GetRange.newBuilder()
            .setStart(start.toByteString())
            .setEnd(end.toByteString())
            .setAtRevision(revision)
            .setDescending(random.nextBoolean())
            .setCount(random.nextBoolean())
            .setLimit(1 + random.nextInt(12))
            .build();
    var result =
        view.evaluate(Operation.newBuilder().setGetRange(range).build(), 1 << 20).getGetRange();
    assertEquals(
        (range.getDescending() ? inRange.reversed() : inRange)
            .stream().limit(range.getLimit()).toList(),
        result.getKvsList().stream().map(PastRevisionTest::withoutTtl).toList(),
        range::toString);
    assertEquals(inRange.size() > range.getLimit(), result.getMore());
    assertEquals(range.getCount() ? inRange.size() : 0, result.getCount());

    var keys = new ArrayList<Bytes>();
    view.at(revision, Bytes.EMPTY, Bytes.EMPTY, false)
        .sizes("", Bytes.EMPTY, Bytes.EMPTY, (key, _) -> keys.add(key));
    assertEquals(List.copyOf(model.keySet()), keys);
  }

  private static KeyValue withoutTtl(KeyValue record) {
    return record.toBuilder().clearTtlMs().build();
  }

  private static Bytes randomKey(Random random) {
    return Bytes.utf8("k" + random.nextInt(16));
  }

  private static Command randomCommand(Random random) {
    return switch (random.nextInt(12)) {
      case 0 -> TestOperations.grantLease(7, 60_000);
      case 1 -> TestOperations.revokeLease(7);
      case 2 -> new Command.ExpireKeys(10);
      case 3, 4 ->
          TestOperations.transaction(
              List.of(), Stream.generate(() -> randomWrite(random)).limit(4).toList(), List.of());
      default -> randomWrite(random);
    };
  }

  private static ClientOperation randomWrite(Random random) {
    Bytes key = randomKey(random);
    Bytes value = random.nextInt(5) == 0 ? Bytes.EMPTY : Bytes.utf8("v" + random.nextInt());
    return switch (random.nextInt(8)) {
      case 0 -> TestOperations.delete(key);
      case 1 -> TestOperations.deleteRange(key, Bytes.utf8("l"), 3);
      case 2 -> TestOperations.put(key, value, TestOperations.NONE, 7, false);
      case 3 -> TestOperations.put(key, value, TestOperations.NONE, 0, false, 3);
      default -> TestOperations.put(key, value, TestOperations.NONE, 0, random.nextBoolean());
    };
  }

  private String valueAt(long revision) {
    var get = Operation.newBuilder();
    get.getGetBuilder().setKey(KEY.toByteString()).setAtRevision(revision);
    try (StateView view = driver.engine.view()) {
      return view.evaluate(get.build(), 2 << 20).getGet().getKv().getValue().toStringUtf8();
    }
  }

  private void assertFails(ErrorCode code, long revision) {
    assertEquals(
        code, assertThrows(RevisionUnavailableException.class, () -> valueAt(revision)).code());
  }

  private static ClientOperation compact(long revision) {
    return TestOperations.of(it -> it.getCompactBuilder().setRevision(revision));
  }

  @Test
  void withoutTheSettingOnlyTheCurrentRevisionIsAvailable() {
    assertEquals("", valueAt(1));
    driver.put("k", "a");
    driver.put("k", "b");
    assertEquals("b", valueAt(3));
    assertFails(ErrorCode.CURSOR_EXPIRED, 2);
    assertFails(ErrorCode.FUTURE_REVISION, 4);
    assertFails(ErrorCode.FUTURE_REVISION, -1);
    try (StateView view = driver.engine.view()) {
      assertFalse(view.changes(2, 1).getFirst().change().hasPrevious());
    }
  }

  @Test
  void aWriteCannotReadThePast() {
    assertThrows(
        InvalidCommandException.class,
        () ->
            TestOperations.of(it ->
                it.getTransactionBuilder().addThenBuilder().getGetRangeBuilder().setAtRevision(1)));
  }

  @Test
  void historyStartsAgainAfterTheSettingWasOffOrTheDisksWereFull() {
    for (Command pause : List.of(OFF, OFF.withFlags(true, true, false))) {
      driver.run(ON);
      driver.put("k", "a");
      long before = driver.engine.revision();
      driver.entry(
          Stream.of(
                  pause,
                  TestOperations.put(KEY, Bytes.utf8("b")),
                  ON,
                  TestOperations.delete(KEY),
                  ON)
              .map(ProposedCommand::of)
              .toArray(ProposedCommand[]::new));
      assertFails(ErrorCode.CURSOR_EXPIRED, before);
      assertEquals("b", valueAt(before + 1));
    }
  }

  @Test
  void trimmedRevisionsAreUnavailable() {
    driver.run(new Command.Configure(5, 0, 0, 0, 0, 0).withFlags(false, true, false));
    IntStream.rangeClosed(2, 20).forEach(revision -> driver.put("k", "v" + revision));
    assertEquals("v15", valueAt(15));
    assertFails(ErrorCode.CURSOR_EXPIRED, 14);
    try (StateView view = driver.engine.view()) {
      assertEquals(16, view.history().getOldestRevision());
    }
  }

  @Test
  void aGapInTheChangeLogIsDetected() {
    driver.run(ON);
    IntStream.rangeClosed(2, 9).forEach(revision -> driver.put("k", "v" + revision));
    driver.engine.flush();
    driver.close();
    // Removing the change of revision 5 simulates a file that is dropped under a snapshot.
    try (RocksStore store = new StateDirectory(directory).open(StoreOptions.SMALL)) {
      var batch = new Batch(store, 1, driver.index, driver.timeMs, 1, new RecordHasher());
      batch.delete(ColumnFamily.CHANGE, Keyspace.change(4));
      store.write(batch);
      store.flush();
    }
    driver = new Driver(directory);
    assertFails(ErrorCode.CURSOR_EXPIRED, 2);
    assertFails(ErrorCode.CURSOR_EXPIRED, 4);
    assertEquals("v6", valueAt(6));
  }

  @Test
  void revisionsWithinAJumpAreUnavailable() {
    driver.run(ON);
    driver.put("k", "a");
    long term = TermHistory.TERMS_PER_EPOCH + 1;
    driver.engine.apply(term, 3, new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop()))));
    assertFails(ErrorCode.CURSOR_EXPIRED, 3);

    var commands =
        List.of(ProposedCommand.of(compact(3)), ProposedCommand.of(TestOperations.delete(KEY)));
    var results = driver.engine.apply(term, 4, new Entry(1, 5, commands));
    assertEquals(ErrorCode.CURSOR_EXPIRED, Driver.reason(results.getFirst().result()));
    assertEquals("a", valueAt(2));
    assertFails(ErrorCode.CURSOR_EXPIRED, 3);
    assertFails(ErrorCode.CURSOR_EXPIRED, 4_999);
    assertEquals("a", valueAt(5_000));
    assertEquals("", valueAt(5_001));
  }

  @Test
  void compactOnlyRaisesTheFloor() {
    driver.run(ON);
    driver.put("k", "a");
    driver.put("k", "b");
    assertEquals(ErrorCode.FUTURE_REVISION, Driver.reason(driver.run(compact(4))));
    assertEquals(Results.DONE, driver.run(compact(3)));
    assertEquals(ErrorCode.CURSOR_EXPIRED, Driver.reason(driver.run(compact(3))));
    assertEquals("a", valueAt(2));
    try (StateView view = driver.engine.view()) {
      assertEquals(3, view.revision());
      assertEquals(3, view.history().getCompactRevision());
      assertEquals(1, view.history().getOldestRevision());
    }
  }

  private void putLargeValues(int count) {
    driver.run(ON);
    driver.run(TestOperations.grantLease(7, 60_000));
    for (int i = 0; i < count; i++) {
      driver.run(TestOperations.put(Bytes.utf8("k" + i), LARGE, TestOperations.NONE, 7, false));
    }
  }

  @Test
  void copiesCountTowardTheWorkLimitAndRestoredRecordsAreBounded() {
    putLargeValues(24);
    long before = driver.engine.revision();
    assertEquals(
        11,
        driver
            .run(TestOperations.deleteRange(KEY, Bytes.utf8("l"), 100))
            .getDeleteRange()
            .getDeleted());
    assertEquals(8, driver.run(TestOperations.revokeLease(7)).getLease().getKeysDeleted());
    try (StateView view = driver.engine.view()) {
      assertThrows(
          RevisionUnavailableException.class, () -> view.at(before, KEY, Bytes.EMPTY, true));
      assertEquals(
          LARGE,
          view.at(before, KEY, Bytes.utf8("k1"), true).get(Bytes.utf8("k0")).orElseThrow().value());
    }
  }

  @Test
  @Tag("integration") // slow
  void stepsAtOneRevisionShareOnePassOverTheChanges() {
    driver.run(ON);
    var random = new Random(1);
    var puts = IntStream.range(0, 500).mapToObj(i -> Driver.put("k" + i % 16, 0));
    ProposedCommand[] commands = puts.map(ProposedCommand::of).toArray(ProposedCommand[]::new);
    IntStream.range(0, 5).forEach(_ -> driver.entry(commands));
    var read = Operation.newBuilder();
    for (int i = 0; i < 128; i++) {
      read.getTransactionBuilder()
          .addThenBuilder()
          .getGetRangeBuilder()
          .setStart(randomKey(random).toByteString())
          .setEnd((i % 50 == 0 ? Bytes.EMPTY : randomKey(random)).toByteString())
          .setKeysOnly(random.nextBoolean())
          .setAtRevision(10 + random.nextInt(20));
    }
    try (StateView view = driver.engine.view()) {
      var together = view.evaluate(read.build(), 1 << 20).getTransaction();
      for (int i = 0; i < 128; i++) {
        assertEquals(
            view.evaluate(read.getTransaction().getThen(i), 1 << 20), together.getResults(i));
      }
    }
  }

  @Test
  void onlyTheValuesThatAReadNeedsAreRestored() {
    putLargeValues(17);
    driver.put("k9a", "");
    var all = GetRange.newBuilder().setAtRevision(driver.engine.revision());
    IntStream.range(0, 17).forEach(i -> driver.put("k" + i, ""));
    var read = Operation.newBuilder();
    var steps = read.getTransactionBuilder();
    steps.addThenBuilder().setGetRange(all.clone().setCountOnly(true));
    steps.addThenBuilder().setGetRange(all.setKeysOnly(true));
    steps
        .addThenBuilder()
        .setGetRange(all.setStart(Bytes.utf8("k9").toByteString()).setOrder(GetRange.Order.VALUE));
    steps
        .addThenBuilder()
        .getGetBuilder()
        .setKey(Bytes.utf8("k0").toByteString())
        .setAtRevision(all.getAtRevision());
    try (StateView view = driver.engine.view()) {
      var results = view.evaluate(read.build(), 4 << 20).getTransaction();
      assertEquals(18, results.getResults(0).getGetRange().getCount());
      assertEquals(18, results.getResults(1).getGetRange().getKvsCount());
      assertEquals("k9a", results.getResults(2).getGetRange().getKvs(0).getKey().toStringUtf8());
      assertEquals(LARGE.size(), results.getResults(3).getGet().getKv().getValue().size());
    }
  }

  @Test
  void tentativePutsGiveUpHistoryInsteadOfCopyingWithoutBound() {
    putLargeValues(20);
    var puts =
        IntStream.range(0, 20).mapToObj(i -> ProposedCommand.of(Driver.put("k" + i, 0))).toList();
    var results =
        driver.engine.apply(1, driver.index + 1, new Entry(Entry.VERSION, 1, 1, puts, true, 0));
    assertTrue(results.stream().allMatch(applied -> applied.result().hasPut()));
    try (StateView view = driver.engine.view()) {
      assertFalse(view.changes(view.operations(), 1).getFirst().change().hasPrevious());
      assertEquals(view.revision(), view.oldestRevision());
    }
  }
}
