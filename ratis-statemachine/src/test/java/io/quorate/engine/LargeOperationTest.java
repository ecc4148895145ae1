package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import com.google.protobuf.TextFormat;
import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.change.ChangeRecord;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Replay;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the operations whose changes do not fit in memory. */
@Tag("integration") // slow
class LargeOperationTest extends EngineFixture {
  private static final int KEYS = 24_000;
  private static final long LEASE = 7;
  private static final ClientOperation DELETE_ALL = delete(0, 999_999);
  private static final ClientOperation FAILING_PUT = Driver.put("k", 404);

  @BeforeEach
  void serveEtcdApi() {
    driver.run(new Command.Configure(0, 0, 0, 0, 0, 0).withFlags(false, true, true));
    driver.run(TestOperations.grantLease(LEASE, 1_000_000));
    driver.engine.loadHeaders();
  }

  private static String key(int number) {
    return "k" + Integer.toString(1_000_000 + number).substring(1);
  }

  private static ClientOperation delete(int from, int to) {
    return TestOperations.of(it ->
        it.getDeleteRangeBuilder()
            .setStart(Bytes.utf8(key(from)).toByteString())
            .setEnd(Bytes.utf8(key(to)).toByteString())
            .setComplete(true));
  }

  private static ClientOperation count(int from, int to, boolean descending) {
    return TestOperations.of(it ->
        it.getGetRangeBuilder()
            .setStart(Bytes.utf8(key(from)).toByteString())
            .setEnd(Bytes.utf8(key(to)).toByteString())
            .setDescending(descending)
            .setCountOnly(true));
  }

  private static ClientOperation transaction(List<ClientOperation> steps) {
    return TestOperations.transaction(List.of(), steps, List.of());
  }

  private static ClientOperation put(int number, Bytes value, long ttlMs) {
    return TestOperations.put(Bytes.utf8(key(number)), value, TestOperations.NONE, 0, false, ttlMs);
  }

  private void fill(int keys, int perEntry, IntFunction<ClientOperation> put) {
    Lists.partition(IntStream.range(0, keys).mapToObj(put).toList(), perEntry)
        .forEach(puts -> assertTrue(driver.run(transaction(puts)).hasTransaction()));
  }

  private void fill() {
    fill(
        KEYS,
        4000,
        i ->
            i % 50 == 0
                ? put(i, Bytes.EMPTY, 1_000_000)
                : Driver.put(key(i), i % 9 == 0 ? LEASE : 0));
  }

  /** Returns the changes after a counter, and checks that there is no gap between them. */
  private List<ChangeRecord> changesAfter(long counter) {
    var all = new ArrayList<ChangeRecord>();
    try (StateView view = driver.engine.view()) {
      for (var page = view.changes(counter + 1, 1000);
          !page.isEmpty();
          page = view.changes(counter + 1 + all.size(), 1000)) {
        assertEquals(counter + 1 + all.size(), page.getFirst().counter());
        all.addAll(page);
      }
      assertEquals(view.operations() - counter, all.size());
    }
    return all;
  }

  @Test
  void transactionsWithLargeDeletesMatchASortedSet() {
    Seeds.check(6, this::runRandomTransaction);
  }

  private void runRandomTransaction(Random random) {
    fill();
    var before = new TreeSet<>(IntStream.range(0, KEYS).boxed().toList());
    var model = new TreeSet<>(before);
    var steps = new ArrayList<ClientOperation>();
    var expected = new ArrayList<Long>();
    // Few keys, so that the steps use the same ones.
    int[] used = random.ints(8, 0, KEYS).toArray();
    int changes = 0;
    for (int i = 0; i < 24; i++) {
      int one = used[random.nextInt(used.length)];
      int from = i == 6 ? 100 : Math.min(one, random.nextInt(KEYS));
      int to = i == 6 ? KEYS - 2000 : one + 1;
      switch (i == 6 ? 0 : random.nextInt(i < 6 ? 1 : 0, 4)) {
        case 0 -> {
          steps.add(delete(from, to));
          expected.add((long) model.subSet(from, to).size());
          changes += model.subSet(from, to).size();
          model.subSet(from, to).clear();
        }
        case 1 -> {
          steps.add(count(from, to, random.nextBoolean()));
          expected.add((long) model.subSet(from, to).size());
        }
        case 2 -> {
          steps.add(TestOperations.get(Bytes.utf8(key(one))));
          expected.add(model.contains(one) ? 1L : 0);
        }
        default -> {
          steps.add(Driver.put(key(one), random.nextBoolean() ? LEASE : 0));
          expected.add(0L);
          model.add(one);
          changes++;
        }
      }
    }
    assertState(before, used);
    long counter = driver.engine.operations();
    var failing = new ArrayList<>(steps);
    failing.add(FAILING_PUT);
    assertEquals(ErrorCode.NOT_FOUND, Driver.reason(driver.run(transaction(failing))));
    assertEquals(List.of(), changesAfter(counter));
    assertState(before, used);

    long revision = driver.engine.revision() + 1;
    List<OperationResult> results =
        driver.run(transaction(steps)).getTransaction().getResultsList();
    assertEquals(
        expected,
        Lists.transform(
            results,
            it ->
                it.getDeleteRange().getDeleted()
                    + it.getGetRange().getCount()
                    + (it.getGet().getFound() ? 1 : 0)));
    assertState(model, used);
    List<ChangeRecord> logged = changesAfter(counter);
    assertEquals(changes, logged.size());
    for (ChangeRecord record : logged) {
      assertEquals(revision, record.change().getRevision());
      assertEquals(record.counter() == counter + changes, record.change().getLast());
      assertTrue(record.change().hasPut() || record.change().hasPrevious());
    }
  }

  /** Checks the store, the header table, the digest, and the cache, which it also fills. */
  private void assertState(Set<Integer> model, int[] used) {
    assertEquals(model.size(), driver.engine.countKeys());
    try (StateView view = driver.engine.view()) {
      var records = view.scan(Bytes.EMPTY, Bytes.EMPTY, 0, Long.MAX_VALUE, true).records();
      assertEquals(
          model.stream().map(LargeOperationTest::key).toList(),
          Lists.transform(records, record -> record.key().utf8()));
      assertEquals(
          records.stream().filter(record -> record.leaseId() == LEASE).count(),
          view.lease(LEASE).orElseThrow().keys());
      for (int number : used) {
        assertEquals(model.contains(number), view.get(Bytes.utf8(key(number))).isPresent());
      }
      assertTrue(view.scrub().isClean());
    }
  }

  @Test
  void anInterruptedDeleteLeavesNoChanges() {
    fill();
    long counter = driver.engine.operations();
    var entry = new Entry(driver.timeMs, 0, List.of(ProposedCommand.of(DELETE_ALL)));
    assertThrows(
        IllegalStateException.class,
        () ->
            driver.engine.apply(
                1,
                driver.index + 1,
                entry,
                _ -> {
                  throw new IllegalStateException("crash");
                }));
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    assertEquals(List.of(), changesAfter(counter));

    // A restored backup continues with other entries.
    fill(2000, 700, i -> Driver.put(key(i), 0));
    assertTrue(changesAfter(counter).stream().allMatch(record -> record.change().hasPut()));
    assertEquals(KEYS, driver.run(DELETE_ALL).getDeleteRange().getDeleted());
  }

  @Test
  void onlyTheFirstCommandOfAVersion3EntryWithoutASessionMayBeLarge() {
    fill();
    var command = ProposedCommand.of(DELETE_ALL);
    var old = new Entry(2, driver.timeMs, 0, List.of(command), false, 0);
    assertEquals(
        ErrorCode.TOO_LARGE,
        Driver.reason(driver.engine.apply(1, ++driver.index, old).getFirst().result()));
    assertEquals(
        ErrorCode.TOO_LARGE,
        Driver.reason(driver.run(driver.openSession(), 1, 0, DELETE_ALL).result()));
    assertEquals(
        Results.DEFERRED,
        driver.entry(ProposedCommand.of(new Command.Noop()), command).getLast().result());
    assertEquals(KEYS, driver.run(DELETE_ALL).getDeleteRange().getDeleted());
  }

  @Test
  void onlyLargeEntriesCountAsLargeWrites() {
    fill();
    long before = driver.index;
    driver.run(DELETE_ALL);
    driver.run(Driver.put("k", 0));
    assertEquals(1, driver.engine.largeWritesAfter(0));
    assertEquals(1, driver.engine.largeWritesAfter(before));
    assertEquals(0, driver.engine.largeWritesAfter(before + 1));
  }

  @Test
  void expiredKeysAreDeletedFirstAndAreNotCounted() {
    fill(KEYS, 4000, i -> put(i, Bytes.EMPTY, i % 4 == 0 ? 0 : 1000));
    driver.timeMs += 2000;
    OperationResult result = driver.run(DELETE_ALL);
    for (int attempt = 0; result.equals(Results.DEFERRED) && attempt < 10; attempt++) {
      result = driver.run(DELETE_ALL);
    }
    assertEquals(KEYS / 4, result.getDeleteRange().getDeleted());
    assertState(new TreeSet<>(), new int[0]);
    assertEquals(2 * KEYS + 1, changesAfter(0).size());
  }

  @Test
  void aDeleteThatNeedsTooMuchMemoryChangesNothing() {
    // Each key has a record in the index of its lease, which the batch must keep.
    String padding = "x".repeat(16_000);
    fill(2200, 100, i -> Driver.put(key(i) + padding, LEASE));
    String digest = driver.engine.digest().root();
    OperationResult result = driver.run(DELETE_ALL);
    assertTrue(result.getRejected().getMessage().contains("of 32 MiB of memory"), result::toString);
    assertEquals(digest, driver.engine.digest().root());
    assertEquals(1100, driver.run(delete(0, 1100)).getDeleteRange().getDeleted());
  }

  @Test
  void aDeleteCopiesNoMoreValuesThanFitInTheDiskReserve() {
    driver.run(new Command.Configure(0, 1L << 30, 0, 0, 0, 0).withFlags(false, true, true));
    Bytes value = Bytes.wrap(new byte[1 << 20]);
    fill(135, 3, i -> put(i, value, 0));
    // A tentative put cannot be postponed, and gets the revision of the rejected delete.
    var commands =
        List.of(
            ProposedCommand.of(transaction(List.of(DELETE_ALL, FAILING_PUT))),
            ProposedCommand.of(put(0, value, 0)));
    driver.engine.apply(
        1, ++driver.index, new Entry(Entry.VERSION, driver.timeMs, 0, commands, true, 0));
    try (StateView view = driver.engine.view()) {
      assertEquals(view.revision(), view.oldestRevision());
    }

    assertEquals(135, driver.run(DELETE_ALL).getDeleteRange().getDeleted());
    try (StateView view = driver.engine.view()) {
      assertTrue(view.changes(view.operations() - 20, 1).getFirst().change().hasPrevious());
      assertFalse(view.changes(view.operations(), 1).getFirst().change().hasPrevious());
      assertEquals(view.revision(), view.oldestRevision());
    }
  }

  @Test
  void aTemporaryRejectionDoesNotAffectTheNextEntry() throws Exception {
    var replay = Replay.newBuilder().setEpoch(1);
    replay
        .addRequestsBuilder()
        .setResult(Results.DONE)
        .getIdBuilder()
        .setSessionId(driver.openSession())
        .setSequence(1);
    driver.run(parse("create_collection { collection { name: 'c' } }"));
    driver.run(parse("fence_collection { name: 'c' ttl_ms: 1000 }"));
    var fenced =
        List.of(
            put(0, Bytes.wrap(new byte[300 << 10]), 0),
            parse("put_documents { collection: 'c' documents { id: 'd' } }"));
    assertEquals(ErrorCode.UNAVAILABLE, Driver.reason(driver.run(transaction(fenced))));

    // A node that restarted at this point would know nothing of the rejected write.
    replay.setNextChange(driver.engine.operations() + 1);
    var results =
        driver.entry(
            ProposedCommand.of(transaction(List.of(Driver.put("a", 0), Driver.put("b", 0)))),
            ProposedCommand.of(
                TestOperations.of(it ->
                    it.getTransactionBuilder()
                        .addThen(Driver.put("x", 0).operation())
                        .setReplay(replay))));
    assertTrue(results.getLast().result().getTransaction().getSucceeded(), results::toString);
  }

  private static ClientOperation parse(String operation) throws TextFormat.ParseException {
    return new ClientOperation(TextFormat.parse(operation, Operation.class));
  }

  @Test
  void theChangesOfARejectedDeleteAreRemovedFromTheDisk() {
    var value = new byte[1 << 20];
    new SplittableRandom(1).nextBytes(value);
    fill(9, 3, i -> put(i, Bytes.wrap(value), 0));
    driver.engine.flush();
    long before = driver.engine.stats().diskBytes();

    assertTrue(driver.run(transaction(List.of(DELETE_ALL, FAILING_PUT))).hasRejected());
    driver.engine.flush();
    driver.engine.dropTrimmedChanges();

    assertTrue(
        driver.engine.stats().diskBytes() < before + value.length, driver.engine.stats()::toString);
  }

  @Test
  void higherLimitsNeedVersion3() {
    List<ClientOperation> gets =
        IntStream.range(0, 513).mapToObj(i -> count(i, i + 1, false)).toList();
    assertEquals(1, transaction(gets.subList(0, 512)).minEntryVersion());
    assertEquals(3, transaction(gets).minEntryVersion());
    assertEquals(1, Driver.put("k".repeat(4096), 0).minEntryVersion());
    assertEquals(3, Driver.put("k".repeat(4097), 0).minEntryVersion());
    assertEquals(3, transaction(List.of(Driver.put("k".repeat(4097), 0))).minEntryVersion());
    assertEquals(3, TestOperations.grantLease(1, 32L * 24 * 3_600_000).minEntryVersion());
  }
}
