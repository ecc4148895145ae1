package io.quorate.engine;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.IdempotencyKey;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.KvOperation;
import io.quorate.command.OperationCodec;
import io.quorate.command.Precondition;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Replay;
import io.quorate.command.Requester;
import io.quorate.command.Result;
import io.quorate.command.ResultCodec;
import io.quorate.command.SessionOperation;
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
  private static final Command PUT = new KvOperation.Put(KEY, Bytes.utf8("v"));
  private static final Command EXPIRE = new Command.ExpireIdempotencyKeys(1000);

  private static final Result ORIGINAL = new Result.PutDone(7, 7, null);
  private static final Result NOT_REPLAYED = new Result.TransactionDone(false, List.of());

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
      return view.read(
          state -> {
            state.scan(ColumnFamily.SESSION, Bytes.EMPTY, Bytes.EMPTY, (key, _) -> keys.add(key));
            return keys.size();
          });
    }
  }

  @Test
  void aRetryReturnsTheOriginalResultAlsoAfterARestart() {
    List<AppliedCommand> first = driver.entry(keyed("a", PUT), keyed("a", PUT));
    AppliedCommand original = first.getFirst();
    var replay = new AppliedCommand(original.result(), original.index(), true, original.revision());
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
    assertEquals(Result.Reason.IDEMPOTENCY_KEY_REUSED, Driver.reason(run(other).result()));
    assertTrue(run(keyed("a", PUT)).duplicate());
    assertEquals(1, version());
  }

  @Test
  void aLookupReturnsTheRecordedResultAndDoesNotUseUpTheKey() {
    var lookup = keyed("a", new SessionOperation.Resolve(0, 0));
    assertFalse(((Result.Resolved) run(lookup).result()).applied());
    Result applied = run(keyed("a", PUT)).result();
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
    var conditional = keyed("a", new KvOperation.Delete(KEY, Precondition.version(1), false));
    Result rejected = run(conditional).result();
    assertTrue(rejected.isRejection());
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
    driver.run(new KvOperation.Put(KEY, Bytes.wrap(new byte[1 << 20])));
    var read = new KvOperation.Transaction(List.of(), List.of(new KvOperation.Get(KEY)), List.of());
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
        Result.Rejected.DEFERRED, driver.engine.apply(1, ++driver.index, entry).getLast().result());

    long before = version();
    assertEquals(before, driver.engine.operations(), "a replay would take a change for an answer");
    assertFalse(run(puts.getLast()).duplicate());
    assertEquals(before + 1, version());
  }

  /** Returns a put that restores a rolled-back request, given the change log as of now. */
  private Command replayOf(ProposedCommand lost, long epoch) {
    var request =
        new Replay.Request(requireNonNull(lost.requestId()), lost.idempotencyKey(), ORIGINAL);
    var replay = new Replay(epoch, driver.engine.operations() + 1, List.of(request));
    var put = new KvOperation.Put(KEY, Bytes.utf8("restored"));
    var transaction = new KvOperation.Transaction(List.of(), List.of(put), List.of(), replay);
    assertEquals(transaction, OperationCodec.decode(OperationCodec.encode(transaction)));
    return transaction;
  }

  @Test
  void aRetryAfterAReplayIsADuplicateOnlyForTheSameUser() {
    var alice = keyed("a", PUT).by(Requester.of("alice", true));
    var inSession = new ProposedCommand(driver.openSession(), 1, 0, PUT);
    for (ProposedCommand lost : List.of(alice, inSession)) {
      List<AppliedCommand> results = driver.entry(ProposedCommand.of(replayOf(lost, 1)), lost);
      assertEquals(
          new AppliedCommand(ORIGINAL, driver.index, true, results.getFirst().revision()),
          results.getLast());
    }
    assertEquals(2, version());
    assertFalse(run(keyed("a", PUT).by(Requester.of("bob", true))).duplicate());
  }

  @Test
  void aReplayFailsIfARetryWasAnsweredAfterItsCheck() {
    var rejected = new KvOperation.Delete(KEY, Precondition.version(9), false);

    Command replay = replayOf(keyed("same entry", rejected), 1);
    assertEquals(
        NOT_REPLAYED,
        driver.entry(keyed("same entry", rejected), ProposedCommand.of(replay)).getLast().result());

    replay = replayOf(keyed("expired", rejected), 1);
    run(keyed("expired", rejected));
    driver.timeMs += 2 * IdempotencyTable.RETENTION_MS;
    driver.run(EXPIRE);
    assertEquals(NOT_REPLAYED, driver.run(replay));

    long session = driver.openSession();
    replay = replayOf(new ProposedCommand(session, 1, 0, rejected), 1);
    driver.run(new SessionOperation.Resolve(session, 1));
    driver.run(new SessionOperation.Close(session));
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
      table.record("alice", key("a"), ResultCodec.encode(new Result.Done()));
      Result overQuota = table.precheck("alice", key("b")).orElseThrow().result();
      assertEquals(Result.Reason.OVERLOADED, Driver.reason(overQuota));
      assertTrue(table.precheck("alice", key("a")).orElseThrow().duplicate());
      assertTrue(table.precheck("bob", key("a")).isEmpty());

      table.record("bob", key("a"), ResultCodec.encode(new Result.Done()));
      assertTrue(table.precheck("carol", key("a")).isPresent());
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
    assertThrows(
        InvalidCommandException.class, () -> keyed("a", new SessionOperation.Resolve(1, 1)));
  }
}
