package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.change.ChangeRecord;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.KeyValue;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Compare.TargetCase;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Relation;
import io.quorate.store.Checkpoint;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests revisions and the time to live of keys. {@link ModelTest} covers their combinations. */
class RevisionTest extends EngineFixture {
  private static final Bytes KEY = Bytes.utf8("key");
  private static final ClientOperation PUT = TestOperations.put(KEY, Bytes.utf8("v"));
  private static final Command CREATE =
      TestOperations.createCollection(Collection.newBuilder().setName("c").build());
  private static final long WALL_MS = 1_800_000_000_000L;
  private static final long EPOCH_2 = TermHistory.TERMS_PER_EPOCH;

  private static List<ProposedCommand> proposed(Command... commands) {
    return Stream.of(commands).map(ProposedCommand::of).toList();
  }

  private List<Long> revisions(long term, Entry entry) {
    return driver.engine.apply(term, ++driver.index, entry).stream()
        .map(applied -> applied.result().getRevision())
        .toList();
  }

  private List<Long> revisions(Command... commands) {
    return revisions(1, new Entry(driver.timeMs, WALL_MS, proposed(commands)));
  }

  private static ClientOperation putWithTtl(Bytes key, long ttlMs) {
    return TestOperations.put(key, Bytes.utf8("v"), TestOperations.NONE, 0, false, ttlMs);
  }

  private static ClientOperation putDocument(Precondition precondition) {
    return TestOperations.putDocuments(
        "c", List.of(Document.newBuilder().setId("d").build()), precondition);
  }

  private Optional<KeyValue> get() {
    try (StateView view = driver.engine.view()) {
      return view.get(KEY);
    }
  }

  private Document document() {
    try (StateView view = driver.engine.view()) {
      return view.documents(GetDocuments.newBuilder().setCollection("c").addIds("d").build())
          .getDocuments(0);
    }
  }

  private List<Change> changes() {
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean(), () -> "digest: " + view.scrub());
      return view.changes(1, 10_000).stream().map(ChangeRecord::change).toList();
    }
  }

  @Test
  void eachOperationThatChangesDataTakesTheNextRevision() {
    var delete = TestOperations.delete(KEY);
    var both =
        TestOperations.transaction(
            List.of(), List.of(PUT, putDocument(TestOperations.NONE)), List.of());
    assertEquals(
        List.of(2L, 3L, 0L, 0L, 0L, 4L, 5L),
        revisions(PUT, delete, delete, TestOperations.grantLease(1, 1_000), both, CREATE, both));
    assertEquals(5, driver.engine.revision());
    assertEquals(5, get().orElseThrow().createRevision());
    assertEquals(5, document().getRevision());
    assertEquals(
        List.of(2L, 3L, 3L, 3L, 4L, 5L, 5L), changes().stream().map(Change::getRevision).toList());
  }

  @Test
  void documentsAreComparedByRevision() {
    revisions(CREATE, putDocument(TestOperations.NONE));
    assertEquals(3, document().getRevision());
    var swap = putDocument(TestOperations.ifRevision(3));
    assertEquals(List.of(4L, 0L), revisions(swap, swap));
    assertEquals(3, document().getCreateRevision());
    var compare =
        TestOperations.compare("c", Bytes.utf8("d"), TargetCase.REVISION, Relation.EQUAL, 4, null);
    var guarded =
        TestOperations.transaction(
            List.of(compare), List.of(putDocument(TestOperations.NONE)), List.of());
    assertEquals(List.of(5L, 0L), revisions(guarded, guarded));
    assertEquals(5, driver.run(swap).getRejected().getCurrentRevision());
  }

  @Test
  void jumpsOnceInEachEpoch() {
    revisions(PUT);
    revisions(EPOCH_2, new Entry(0, 0, proposed(new Command.Noop())));
    assertEquals(10_002, driver.engine.revisionBase(EPOCH_2, WALL_MS, 0));
    long base = WALL_MS * 1_000;
    assertEquals(List.of(base + 1), revisions(EPOCH_2, new Entry(1, WALL_MS, proposed(PUT))));
    assertEquals(0, driver.engine.revisionBase(EPOCH_2 + 1, WALL_MS, 0));
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(
        List.of(base + 2), revisions(EPOCH_2 + 1, new Entry(1, WALL_MS + 9, proposed(PUT))));
  }

  @Test
  void knowsWhichRevisionsBelongToTheLatestEpoch() {
    long old = revisions(PUT).getFirst();
    assertEquals(1, driver.engine.epochOfRevision(old));
    long current = revisions(EPOCH_2, new Entry(1, WALL_MS, proposed(PUT))).getFirst();
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(0, driver.engine.epochOfRevision(old));
    assertEquals(2, driver.engine.epochOfRevision(current));
    // With a clock that is behind, the revisions continue without a jump.
    long next = revisions(2 * EPOCH_2, new Entry(1, 1, proposed(PUT))).getFirst();
    assertEquals(0, driver.engine.epochOfRevision(current));
    assertEquals(3, driver.engine.epochOfRevision(next));
  }

  @Test
  void aJumpRunsFarAheadOnlyOfAClockThatIsBehind() {
    long last = revisions(EPOCH_2, new Entry(1, WALL_MS, proposed(PUT))).getFirst();
    Engine engine = driver.engine;
    assertEquals(last + 10_000, engine.revisionBase(2 * EPOCH_2, WALL_MS + 1, 0));
    assertEquals(last + 10_000_000, engine.revisionBase(2 * EPOCH_2, WALL_MS - 1, 0));
    long discarded = last + 5_000;
    assertEquals(discarded + 10_000_000, engine.revisionBase(2 * EPOCH_2, WALL_MS + 1, discarded));
    assertEquals(discarded + 10_000_000, engine.revisionBase(EPOCH_2, WALL_MS + 9, discarded));
  }

  @Test
  void aWrongClockNeitherLowersNorOverflowsTheRevision() {
    var behind = new Entry(Entry.VERSION, 1, 1, proposed(PUT), false, 5_000_000);
    assertEquals(List.of(5_000_001L), revisions(EPOCH_2, behind));
    assertEquals(List.of(5_000_002L), revisions(2 * EPOCH_2, new Entry(1, 1, proposed(PUT))));
    assertEquals(
        List.of(8_000_000_000_000_001L),
        revisions(3 * EPOCH_2, new Entry(1, Long.MAX_VALUE, proposed(PUT))));
  }

  @Test
  void jumpsInARestoredClusterAndKeepsTimesToLive(@TempDir Path copies) {
    revisions(putWithTtl(KEY, 10));
    Checkpoint backup = driver.engine.checkpoint(copies.resolve("backup"));
    Checkpoint initial =
        ClusterStateReset.begin(backup.directory(), copies.resolve("initial"), Bytes.utf8("{}"));
    new StateDirectory(copies.resolve("state")).install(initial);
    try (Engine engine = Engine.open(copies.resolve("state"), StoreOptions.SMALL)) {
      var expire = new Entry(driver.timeMs + 10, WALL_MS, proposed(new Command.ExpireKeys(1)));
      assertEquals(
          WALL_MS * 1_000 + 1, engine.apply(1, 2, expire).getFirst().result().getRevision());
    }
  }

  @Test
  void rejectsAnInvalidTimeToLive() {
    for (long ttlMs : List.of(0L, -1L, Long.MAX_VALUE)) {
      var wire = PUT.operation().toBuilder();
      wire.getPutBuilder().setTtlMs(ttlMs);
      assertThrows(InvalidCommandException.class, () -> new ClientOperation(wire.build()));
    }
    assertThrows(
        InvalidCommandException.class,
        () -> TestOperations.put(KEY, Bytes.EMPTY, TestOperations.NONE, 7, false, 1));
  }

  @Test
  void aKeyExpiresAtItsTimeAndNotEarlier() {
    var expire = new Command.ExpireKeys(10);
    revisions(putWithTtl(KEY, 5), putWithTtl(KEY, 100));
    driver.timeMs += 99;
    assertEquals(List.of(0L), revisions(expire));
    assertEquals(1, get().orElseThrow().ttlMs());
    assertEquals(driver.timeMs + 1, driver.engine.nextKeyExpiryMs());
    driver.timeMs++;
    assertEquals(List.of(4L), revisions(expire));
    assertTrue(get().isEmpty());
    assertTrue(changes().getLast().getExpired());
    assertEquals(Long.MAX_VALUE, driver.engine.nextKeyExpiryMs());
  }

  @Test
  void expiryScansOnlyOneSecondAheadAndStillFindsLaterKeys() {
    var expire = new Command.ExpireKeys(10);
    revisions(putWithTtl(KEY, 60_000), putWithTtl(Bytes.utf8("short"), 1));
    var inMissingCollection = putDocument(TestOperations.NONE);
    var rolledBack =
        TestOperations.transaction(
            List.of(), List.of(TestOperations.delete(KEY), inMissingCollection), List.of());
    assertEquals(List.of(0L), revisions(rolledBack));
    driver.timeMs++;
    assertEquals(List.of(4L), revisions(expire));
    long nowMs = driver.timeMs;
    assertEquals(nowMs + 1_000, driver.engine.nextKeyExpiryMs());

    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    driver.timeMs = nowMs + 59_998;
    assertEquals(List.of(0L), revisions(expire));
    assertEquals(++driver.timeMs, driver.engine.nextKeyExpiryMs());
    assertEquals(List.of(5L), revisions(expire));
    assertEquals(Long.MAX_VALUE, driver.engine.nextKeyExpiryMs());
  }

  @Test
  void aWriteExpiresItsKeyFirst() {
    revisions(putWithTtl(KEY, 5));
    driver.timeMs += 5;
    assertEquals(
        List.of(4L),
        revisions(TestOperations.put(KEY, Bytes.EMPTY, TestOperations.ABSENT, 0, false)));
    assertEquals(new KeyValue(KEY, Bytes.EMPTY, 1, 0, 4, 4, KeyValue.NO_TTL), get().orElseThrow());
    Change expiry = changes().get(1);
    assertTrue(expiry.getExpired() && expiry.getLast());
    assertEquals(3, expiry.getRevision());
  }

  @Test
  void aDueKeyDoesNotChargeATransactionForKeysThatItSkips() {
    var value = Bytes.wrap(new byte[1 << 20]);
    var compares = new ArrayList<Compare>();
    var deletes = new ArrayList<ClientOperation>();
    compares.add(TestOperations.compare(KEY, TargetCase.VERSION, Relation.EQUAL, 1, null));
    for (int i = 0; i < 40; i++) {
      Bytes key = Bytes.utf8("large" + i);
      revisions(TestOperations.put(key, value));
      compares.add(TestOperations.compare(key, TargetCase.VERSION, Relation.EQUAL, 1, null));
      deletes.add(TestOperations.delete(key));
    }
    revisions(putWithTtl(KEY, 5));
    driver.timeMs += 5;
    var transaction =
        TestOperations.transaction(compares, deletes, List.of(TestOperations.get(KEY)));
    assertEquals(
        TestResults.transaction(false, List.of(TestResults.get(null))), driver.run(transaction));
    assertTrue(get().isEmpty());
  }

  @Test
  void expiryContinuesAfterTheWorkLimit() {
    var value = Bytes.wrap(new byte[1 << 20]);
    for (int i = 0; i < 40; i++) {
      revisions(TestOperations.put(Bytes.utf8("k" + i), value, TestOperations.NONE, 0, false, 1));
    }
    driver.run(new Command.ExpireKeys(1000));
    assertEquals(driver.timeMs, driver.engine.nextKeyExpiryMs());
    driver.run(new Command.ExpireKeys(1000));
    try (StateView view = driver.engine.view()) {
      assertEquals(List.of(), view.scan(Bytes.EMPTY, Bytes.EMPTY, 1, 1, true).records());
    }
  }

  @Test
  void onlyTheKeysOfAnExpiredLeaseAreMarkedAsExpired() {
    driver.run(TestOperations.grantLease(1, 1_000));
    driver.run(TestOperations.grantLease(2, 1_000));
    driver.run(Driver.put("expires", 1));
    for (int i = 0; i < 1_001; i++) {
      driver.run(Driver.put("revoked" + i, 2));
      driver.timeMs--;
    }
    driver.run(TestOperations.revokeLease(2));
    driver.timeMs += 1_000;
    driver.run(new Command.ExpireLeases(1000));
    assertEquals(1_002, changes().stream().filter(Change::hasDelete).count());
    assertEquals(
        List.of("expires"),
        changes().stream()
            .filter(Change::getExpired)
            .map(change -> change.getDelete().getKey().toStringUtf8())
            .toList());
  }
}
