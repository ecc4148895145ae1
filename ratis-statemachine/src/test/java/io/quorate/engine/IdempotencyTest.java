package io.quorate.engine;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.IdempotencyKey;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.RecordedRequest;
import io.quorate.proto.v1.Replay;
import io.quorate.session.IdempotencyTable;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdempotencyTest {
  private static final Bytes KEY = Bytes.utf8("key");
  private static final Command PUT = TestOperations.put(KEY, Bytes.utf8("v"));
  private static final Command EXPIRE = new Command.ExpireIdempotencyKeys(1000);

  private static final OperationResult ORIGINAL = TestResults.put(7, 7, null);
  private static final OperationResult NOT_REPLAYED = TestResults.transaction(false, List.of());

  @TempDir Path directory;
  private Driver driver;

  @BeforeEach
  void open() {
    driver = new Driver(directory.resolve("engine"));
  }

  @AfterEach
  void close() {
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean(), "the digest matches the records");
    } finally {
      driver.close();
    }
  }

  private static IdempotencyKey key(String key) {
    return new IdempotencyKey(key, Bytes.utf8("hash"));
  }

  private static ProposedCommand keyed(String key, Command command) {
    return ProposedCommand.of(command).with(key(key));
  }

  private AppliedCommand run(ProposedCommand command) {
    return driver.entry(command).getFirst();
  }

  private long version() {
    try (StateView view = driver.engine.view()) {
      return view.get(KEY).orElseThrow().version();
    }
  }

  private int storedRecords() {
    var keys = new ArrayList<Bytes>();
    try (StateView view = driver.engine.view()) {
      return view.read(state -> {
        state.scan(ColumnFamily.SESSION, Bytes.EMPTY, Bytes.EMPTY, (key, _) -> keys.add(key));
        return keys.size();
      });
    }
  }

  @Test
  void aRetryReturnsTheOriginalResultAlsoAfterARestart() {
    List<AppliedCommand> first = driver.entry(keyed("a", PUT), keyed("a", PUT));
    AppliedCommand original = first.getFirst();
    var replay = new AppliedCommand(original.result(), original.index(), true);
    assertFalse(original.duplicate());
    assertEquals(replay, first.get(1));

    long expiry = driver.engine.nextIdempotencyExpiryMs();
    driver.engine.flush();
    driver.close();
    open();
    assertEquals(replay, run(keyed("a", PUT)));
    assertEquals(expiry, driver.engine.nextIdempotencyExpiryMs());
    assertEquals(1, version());
  }

  @Test
  void aKeyCannotBeUsedForAnotherRequest() {
    run(keyed("a", PUT));
    var other = ProposedCommand.of(PUT).with(new IdempotencyKey("a", Bytes.utf8("other")));
    assertEquals(ErrorCode.IDEMPOTENCY_KEY_REUSED, Driver.reason(run(other).result()));
    assertTrue(run(keyed("a", PUT)).duplicate());
    assertEquals(1, version());
  }

  @Test
  void aLookupReturnsTheRecordedResultAndDoesNotUseUpTheKey() {
    var lookup = keyed("a", TestOperations.resolve(0, 0));
    assertFalse(run(lookup).result().getResolve().getApplied());
    OperationResult applied = run(keyed("a", PUT)).result();
    assertEquals(1, version());
    assertEquals(applied, run(lookup).result());
  }

  @Test
  void eachUserHasSeparateKeys() {
    for (String user : List.of("", "alice", "bob")) {
      assertFalse(run(keyed("a", PUT).by(Requester.of(user, false))).duplicate());
    }
    assertTrue(run(keyed("a", PUT).by(Requester.of("bob", true))).duplicate());
    assertEquals(3, version());
  }

  @Test
  void aRejectedWriteIsNotAppliedByALaterAttempt() {
    var conditional = keyed("a", TestOperations.delete(KEY, TestOperations.ifVersion(1), false));
    OperationResult rejected = run(conditional).result();
    assertTrue(rejected.hasRejected());
    driver.run(PUT);
    assertEquals(rejected, run(conditional).result());
    assertEquals(1, version());
  }

  @Test
  void aKeyIsKeptForAnHourAndThenLeavesNoRecords() {
    run(keyed("a", PUT));
    run(keyed("b", PUT).by(Requester.of("alice", false)));
    driver.timeMs += IdempotencyTable.RETENTION_MS - 5;
    driver.run(EXPIRE);
    assertTrue(run(keyed("a", PUT)).duplicate());

    driver.timeMs += 1010;
    assertFalse(run(keyed("a", PUT)).duplicate(), "an expired key can be used again");
    driver.run(EXPIRE);
    assertTrue(driver.engine.nextIdempotencyExpiryMs() > driver.timeMs);
    assertTrue(run(keyed("a", PUT)).duplicate());

    driver.timeMs = driver.engine.nextIdempotencyExpiryMs();
    driver.run(EXPIRE);
    assertEquals(Long.MAX_VALUE, driver.engine.nextIdempotencyExpiryMs());
    assertEquals(0, storedRecords());
  }

  @Test
  void cleanupStopsAtItsLimitAndAtTheWorkBudget() {
    driver.run(TestOperations.put(KEY, Bytes.wrap(new byte[1 << 20])));
    var read = TestOperations.transaction(List.of(), List.of(TestOperations.get(KEY)), List.of());
    IntStream.range(0, 40).forEach(i -> run(keyed("k" + i, read)));
    driver.timeMs += 2 * IdempotencyTable.RETENTION_MS;

    int before = storedRecords();
    driver.run(new Command.ExpireIdempotencyKeys(1));
    assertEquals(before - 2, storedRecords());
    driver.run(EXPIRE);
    assertTrue(driver.engine.nextIdempotencyExpiryMs() <= driver.timeMs, "keys remain");
    driver.run(EXPIRE);
    assertEquals(0, storedRecords());
  }

  @Test
  void aDeferredWriteRecordsNothing() {
    List<ProposedCommand> puts =
        IntStream.range(0, 2000).mapToObj(i -> keyed("k" + i, PUT)).toList();
    var entry = new Entry(Entry.VERSION, driver.timeMs, driver.timeMs, puts, true, 0);
    assertEquals(
        Results.DEFERRED, driver.engine.apply(1, ++driver.index, entry).getLast().result());

    long before = version();
    assertEquals(before, driver.engine.operations(), "a replay would take a change for an answer");
    assertFalse(run(puts.getLast()).duplicate());
    assertEquals(before + 1, version());
  }

  /** Returns a put that restores a rolled-back request, given the change log as of now. */
  private Command replayOf(ProposedCommand lost, long epoch) {
    return replayOf(lost, epoch, ORIGINAL);
  }

  private Command replayOf(ProposedCommand lost, long epoch, OperationResult result) {
    var request =
        RecordedRequest.newBuilder().setId(requireNonNull(lost.requestId())).setResult(result);
    if (lost.idempotencyKey() != null) {
      request.setRequestHash(lost.idempotencyKey().requestHash().toByteString());
    }
    var replay =
        Replay.newBuilder()
            .setEpoch(epoch)
            .setNextChange(driver.engine.operations() + 1)
            .addRequests(request);
    var put = TestOperations.put(KEY, Bytes.utf8("restored"));
    return TestOperations.of(
        it -> it.getTransactionBuilder().addThen(put.operation()).setReplay(replay));
  }

  @Test
  void aRetryAfterAReplayIsADuplicateOnlyForTheSameUser() {
    var alice = keyed("a", PUT).by(Requester.of("alice", true));
    var inSession = new ProposedCommand(driver.openSession(), 1, 0, PUT);
    for (ProposedCommand lost : List.of(alice, inSession)) {
      List<AppliedCommand> results = List.of(run(ProposedCommand.of(replayOf(lost, 1))), run(lost));
      assertEquals(
          new AppliedCommand(
              ORIGINAL.toBuilder().setRevision(results.getFirst().result().getRevision()).build(),
              results.getFirst().index(),
              true),
          results.getLast());
    }
    assertEquals(2, version());
    assertFalse(run(keyed("a", PUT).by(Requester.of("bob", true))).duplicate());
  }

  /** The leader refuses this request, but the log of 1.0.0-rc.2 may contain it. */
  @Test
  void aReplayOfItsOwnRequestLeavesTheSameSessionInMemoryAsOnDisk() {
    driver.run(new Command.Configure(0, 0, 0, 0, 1, 0));
    long session = driver.openSession();
    driver.run(session, 1, 0, replayOf(new ProposedCommand(session, 1, 0, PUT), 1));
    OperationResult running = driver.run(session, 2, 0, PUT).result();
    driver.engine.flush();
    driver.close();
    open();
    assertEquals(ErrorCode.OVERLOADED, Driver.reason(running));
    assertEquals(running, driver.run(session, 2, 0, PUT).result());
  }

  @Test
  void aReplayedTransactionKeepsTheRevisionAtWhichItRead() {
    long discarded = run(keyed("earlier", PUT)).result().getRevision();
    var original = OperationResult.newBuilder().setRevision(discarded);
    original.getTransactionBuilder().addResultsBuilder().getGetBuilder();
    var lost = keyed("a", PUT);

    var results = List.of(run(ProposedCommand.of(replayOf(lost, 1, original.build()))), run(lost));

    assertEquals(results.getFirst().stateRevision(), results.getLast().result().getRevision());
    assertEquals(discarded, results.getLast().stateRevision());
  }

  @Test
  void aReplayFailsIfARetryWasAnsweredAfterItsCheck() {
    var rejected = TestOperations.delete(KEY, TestOperations.ifVersion(9), false);

    Command replay = replayOf(keyed("same entry", rejected), 1);
    assertEquals(
        NOT_REPLAYED,
        TestResults.withoutRevision(
            driver
                .entry(keyed("same entry", rejected), ProposedCommand.of(replay))
                .getLast()
                .result()));

    replay = replayOf(keyed("expired", rejected), 1);
    run(keyed("expired", rejected));
    driver.timeMs += 2 * IdempotencyTable.RETENTION_MS;
    driver.run(EXPIRE);
    assertEquals(NOT_REPLAYED, driver.run(replay));

    long session = driver.openSession();
    replay = replayOf(new ProposedCommand(session, 1, 0, rejected), 1);
    driver.run(TestOperations.resolve(session, 1));
    driver.run(TestOperations.closeSession(session));
    assertEquals(NOT_REPLAYED, driver.run(replay));

    assertEquals(NOT_REPLAYED, driver.run(replayOf(keyed("other epoch", rejected), 2)));

    replay = replayOf(keyed("a", rejected).by(Requester.of("alice", true)), 1);
    run(keyed("a", rejected).by(Requester.of("bob", true)));
    driver.run(replay);
    assertEquals(1, version(), "another user's key is another request");
  }

  @Test
  void aFullQuotaRejectsOnlyNewKeys() {
    try (RocksStore store = new StateDirectory(directory.resolve("s")).open(StoreOptions.SMALL)) {
      var batch = new Batch(store, 1, 1, 0, 0, new RecordHasher());
      var table = new IdempotencyTable(batch, new IdempotencyTable.Quota(10, 60));
      table.record("alice", key("a"), Results.DONE);
      OperationResult overQuota = table.precheck("alice", key("b"), false).orElseThrow().result();
      assertEquals(ErrorCode.OVERLOADED, Driver.reason(overQuota));
      assertTrue(table.precheck("alice", key("a"), false).orElseThrow().duplicate());
      assertTrue(table.precheck("bob", key("a"), false).isEmpty());

      table.record("bob", key("a"), Results.DONE);
      assertTrue(table.precheck("carol", key("a"), false).isPresent());
    }
  }

  @Test
  void theLargestUserIsRejectedFirstAndCanStillUseLeases() {
    try (RocksStore store = new StateDirectory(directory.resolve("s")).open(StoreOptions.SMALL)) {
      var batch = new Batch(store, 1, 1, 0, 0, new RecordHasher());
      var table = new IdempotencyTable(batch, new IdempotencyTable.Quota(5000, 5000));
      for (int i = 0; table.precheck("alice", key("k" + i), false).isEmpty(); i++) {
        table.record("alice", key("k" + i), Results.DONE);
      }
      assertTrue(table.precheck("bob", key("a"), false).isEmpty());
      assertTrue(table.precheck("alice", key("a"), true).isEmpty());
    }
  }

  @Test
  void theKeyAndTheUserSurviveTheLog() {
    var entry = new Entry(1, 2, List.of(keyed("a", PUT).by(Requester.of("alice", false))));
    assertEquals(entry, EntryCodec.decode(EntryCodec.encode(entry)));
  }

  @Test
  void rejectsInvalidKeys() {
    for (String key : List.of("", "é", "a\0b", "k".repeat(256))) {
      assertThrows(InvalidCommandException.class, () -> key(key));
    }
    assertThrows(
        InvalidCommandException.class, () -> new ProposedCommand(1, 1, 0, PUT).with(key("a")));
    assertThrows(InvalidCommandException.class, () -> keyed("a", TestOperations.resolve(1, 1)));
  }
}
