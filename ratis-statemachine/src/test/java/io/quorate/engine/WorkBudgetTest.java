package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.document.SearchIndex;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DeleteDocumentsResult;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.OperationResult.KindCase;
import io.quorate.proto.v1.Value;
import io.quorate.proto.v1.Values;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the work of a log entry is bounded, regardless of the stored data and of the other
 * commands in the entry.
 */
class WorkBudgetTest {
  private static final Bytes MEBIBYTE = Bytes.wrap(new byte[1 << 20]);

  @TempDir Path directory;
  private Driver driver;

  @BeforeEach
  void createCollection() {
    driver = new Driver(directory);
    driver.run(
        TestOperations.createCollection(
            Collection.newBuilder().setName("c").addIndexes("f0").build()));
  }

  @AfterEach
  void close() {
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean(), "the digest matches the records");
    } finally {
      driver.close();
    }
  }

  @Test
  void rejectsAPutWithTooManyIndexRecordsAtomically() {
    assertTooLarge(driver.run(put(0, 100, tags(0))));
    assertEquals(0, documents());
  }

  @Test
  void rejectsASmallUpsertThatReplacesExpensiveDocuments() {
    putOneByOne("c", documents(0, 100, tags(0)));
    assertTooLarge(driver.run(put(0, 100, Fields.getDefaultInstance())));
  }

  @Test
  void rejectsAnAtomicDeleteOfExpensiveDocuments() {
    putOneByOne("c", documents(0, 100, tags(0)));
    assertTooLarge(
        driver.run(
            TestOperations.deleteDocuments(
                "c", ids(0, 100), TestOperations.NONE, Fields.getDefaultInstance())));
    assertEquals(100, documents());
  }

  @Test
  void filterEvaluationCountsTowardTheBudget() {
    driver.run(TestOperations.createCollection(Collection.newBuilder().setName("lists").build()));
    Fields lists = lists(1, 1000, 0);
    putOneByOne("lists", documents(0, 200, lists));
    Fields filter =
        Fields.newBuilder()
            .addFields(Field.newBuilder().setName("f0").setValue(Value.newBuilder().setInteger(-1)))
            .build();
    assertTooLarge(
        driver.run(
            TestOperations.deleteDocuments("lists", ids(0, 200), TestOperations.NONE, filter)));
  }

  @Test
  void rollsBackATransactionThatExceedsTheBudget() {
    var steps = new ArrayList<ClientOperation>();
    steps.add(TestOperations.put(Bytes.utf8("marker"), Bytes.EMPTY));
    IntStream.range(0, 100).forEach(i -> steps.add(put(i, i + 1, tags(0))));
    assertTooLarge(driver.run(TestOperations.transaction(List.of(), steps, List.of())));
    try (StateView view = driver.engine.view()) {
      assertTrue(view.get(Bytes.utf8("marker")).isEmpty());
    }
    assertEquals(0, documents());
  }

  @Test
  void aRangeDeleteOfLargeValuesContinuesInChunks() {
    putLargeValues(0);
    var all = TestOperations.deleteRange(Bytes.EMPTY, Bytes.EMPTY, 1000);
    assertTooLarge(driver.run(TestOperations.transaction(List.of(), List.of(all), List.of())));
    var first = driver.run(all).getDeleteRange();
    assertTrue(first.getMore());
    int deleted = first.getDeleted();
    for (var last = first; last.getMore(); deleted += last.getDeleted()) {
      last =
          driver
              .run(TestOperations.deleteRange(Bytes.copyOf(last.getResume()), Bytes.EMPTY, 1000))
              .getDeleteRange();
    }
    assertEquals(40, deleted);
  }

  @Test
  void revokesALeaseWithLargeValuesInChunks() {
    driver.run(TestOperations.grantLease(7, 60_000));
    putLargeValues(7);
    var last = driver.run(TestOperations.revokeLease(7)).getLease();
    assertTrue(last.getMore());
    long deleted = last.getKeysDeleted();
    while (last.getMore()) {
      last = driver.run(new Command.ExpireLeases(1000)).getLease();
      deleted += last.getKeysDeleted();
    }
    assertEquals(40, deleted);
  }

  @Test
  void aDroppedCollectionOfLargeDocumentsIsDeletedInChunks() {
    Fields text =
        Fields.newBuilder()
            .addFields(
                Field.newBuilder()
                    .setName("text")
                    .setValue(Value.newBuilder().setText("x".repeat(1_000_000))))
            .build();
    IntStream.range(0, 40).forEach(i -> driver.run(put(i, i + 1, text)));
    driver.run(TestOperations.dropCollection("c"));
    driver.run(new Command.DeleteDropped(1000));
    assertTrue(driver.engine.hasDropped());
    IntStream.range(0, 5).forEach(_ -> driver.run(new Command.DeleteDropped(1000)));
    assertFalse(driver.engine.hasDropped());
  }

  @Test
  void sessionsWithLargeResultsExpireInChunks() {
    driver.run(TestOperations.put(Bytes.utf8("k"), MEBIBYTE));
    var read =
        TestOperations.transaction(
            List.of(), List.of(TestOperations.get(Bytes.utf8("k"))), List.of());
    IntStream.range(0, 40).forEach(_ -> driver.run(driver.openSession(), 1, 0, read));
    driver.timeMs += 365L * 24 * 3600 * 1000;
    driver.run(new Command.ExpireSessions(1000));
    assertTrue(driver.engine.nextSessionExpiryMs() <= driver.timeMs);
    IntStream.range(0, 5).forEach(_ -> driver.run(new Command.ExpireSessions(1000)));
    assertEquals(Long.MAX_VALUE, driver.engine.nextSessionExpiryMs());
  }

  @Test
  void defersAnOperationAfterAnExpensiveOneWithoutRecordingIt() {
    long session = driver.run(TestOperations.openSession("test")).getSession().getSessionId();
    var second = new ProposedCommand(session, 2, 0, put(30, 60, tags(0)));
    List<AppliedCommand> results =
        driver.entry(new ProposedCommand(session, 1, 0, put(0, 30, tags(0))), second);
    TestResults.assertKind(KindCase.PUT_DOCUMENTS, results.get(0).result());
    assertTrue(Driver.reasonIs(results.get(1).result(), ErrorCode.OVERLOADED));
    assertEquals(30, documents());

    TestResults.assertKind(KindCase.PUT_DOCUMENTS, driver.entry(second).getFirst().result());
    assertEquals(60, documents());
  }

  @Test
  void theAcknowledgmentOfADeferredOperationSurvivesARestart() {
    long session = driver.openSession();
    var first = new ProposedCommand(session, 1, 0, Driver.put("k", 0));
    driver.entry(first);
    var tooLarge = new ProposedCommand(session, 2, 1, put(0, 100, tags(0)));
    assertEquals(
        Results.DEFERRED,
        driver.entry(ProposedCommand.of(new Command.Noop()), tooLarge).getLast().result());

    reopen();

    OperationResult duplicate = driver.entry(first).getFirst().result();
    assertTrue(Driver.reasonIs(duplicate, ErrorCode.STALE_SEQUENCE), duplicate::toString);
  }

  @Test
  @Tag("integration") // slow
  void randomDeferralsHaveTheSameOutcomeOnANodeThatRestarts(@TempDir Path otherDirectory) {
    try (var other = new Driver(otherDirectory)) {
      other.run(
          TestOperations.createCollection(
              Collection.newBuilder().setName("c").addIndexes("f0").build()));
      Seeds.check(2, random -> compareWithRestarts(other, random));
    }
  }

  private void compareWithRestarts(Driver other, Random random) {
    long session = driver.openSession();
    assertEquals(session, other.openSession());
    var sent = new ArrayList<ProposedCommand>();
    for (int round = 0; round < 12; round++) {
      var commands = new ProposedCommand[2 + random.nextInt(2)];
      for (int i = 0; i < commands.length; i++) {
        if (!sent.isEmpty() && random.nextInt(3) == 0) {
          commands[i] = sent.get(Math.max(0, sent.size() - 1 - random.nextInt(4)));
        } else {
          Command command =
              i > 0 && random.nextBoolean()
                  ? put(0, 100, tags(0))
                  : Driver.put("k" + random.nextInt(3), 0);
          long acknowledged = Math.max(0, sent.size() - random.nextInt(2));
          commands[i] = new ProposedCommand(session, sent.size() + 1, acknowledged, command);
          sent.add(commands[i]);
        }
      }
      assertEquals(other.entry(commands), driver.entry(commands));
      assertEquals(other.engine.digest(), driver.engine.digest());
      reopen();
    }
  }

  private void reopen() {
    long timeMs = driver.timeMs;
    driver.engine.flush();
    driver.close();
    driver = new Driver(directory);
    driver.timeMs = timeMs;
  }

  @Test
  void budgetDoesNotDependOnCacheContents() {
    putLargeValues(0);
    long warm = overwritten(0, 20);
    reopen();
    assertEquals(warm, overwritten(20, 40));
    assertTrue(warm < 20);
  }

  @Test
  void aPartialDeleteReportsTheRemainingIds() {
    putOneByOne("c", documents(0, 100, tags(0)));
    var first = deletePartially(ids(0, 100));
    assertEquals(100 - first.getDeleted(), first.getRemaining());
    assertTrue(first.getRemaining() > 0);
    for (var last = first; last.getRemaining() > 0; ) {
      last = deletePartially(ids(100 - last.getRemaining(), 100));
    }
    assertEquals(0, documents());
  }

  @Test
  void theLargestDocumentCanBeDeleted() {
    Fields largest =
        tags(0).toBuilder()
            .addAllFields(lists(200, 1000, 0).getFieldsList().subList(1, 200))
            .build();
    putOneByOne("c", documents(0, 1, largest));
    var filter = Fields.newBuilder();
    for (int i = 0; i < 200; i++) {
      filter.addFieldsBuilder().setName("f" + i).getValueBuilder().setInteger(1);
    }
    assertEquals(
        TestResults.deleteDocuments(1),
        driver.run(
            TestOperations.deleteDocuments("c", ids(0, 1), TestOperations.NONE, filter.build())));
  }

  @Test
  void aPutThatMayHaveBeenAcknowledgedIsNeverDeferred() {
    var commands =
        List.of(
            ProposedCommand.of(put(0, 30, tags(0))),
            ProposedCommand.of(TestOperations.put(key(0), Bytes.EMPTY)));
    var entry =
        EntryCodec.decode(EntryCodec.encode(new Entry(Entry.VERSION, 1, 1, commands, true, 0)));
    TestResults.assertKind(
        KindCase.PUT, driver.engine.apply(1, ++driver.index, entry).getLast().result());
  }

  private DeleteDocumentsResult deletePartially(List<String> ids) {
    return driver
        .run(
            TestOperations.deleteDocuments(
                "c", ids, TestOperations.NONE, Fields.getDefaultInstance(), true))
        .getDeleteDocuments();
  }

  /** Overwrites large values in one entry, and returns how many of the puts took effect. */
  private long overwritten(int from, int to) {
    return driver
        .entry(
            IntStream.range(from, to)
                .mapToObj(i -> ProposedCommand.of(TestOperations.put(key(i), Bytes.EMPTY)))
                .toArray(ProposedCommand[]::new))
        .stream()
        .filter(applied -> applied.result().hasPut())
        .count();
  }

  private void putLargeValues(long lease) {
    for (int i = 0; i < 40; i++) {
      driver.run(TestOperations.put(key(i), MEBIBYTE, TestOperations.NONE, lease, false));
    }
  }

  private static Bytes key(int number) {
    return Bytes.utf8("key-" + (100 + number));
  }

  private void putOneByOne(String collection, List<Document> documents) {
    for (Document document : documents) {
      var put = TestOperations.putDocuments(collection, List.of(document), TestOperations.NONE);
      TestResults.assertKind(KindCase.PUT_DOCUMENTS, driver.run(put));
    }
  }

  private long documents() {
    try (StateView view = driver.engine.view()) {
      return view.collections(ListCollections.newBuilder().setName("c").build(), SearchIndex.NONE)
          .getCollections(0)
          .getDocuments();
    }
  }

  private static void assertTooLarge(OperationResult result) {

    var rejected = result.getRejected();
    assertEquals(ErrorCode.TOO_LARGE, rejected.getCode());
    assertTrue(rejected.getMessage().contains("work limit"), rejected.getMessage());
  }

  private static ClientOperation put(int from, int to, Fields metadata) {
    return TestOperations.putDocuments("c", documents(from, to, metadata), TestOperations.NONE);
  }

  private static List<Document> documents(int from, int to, Fields metadata) {
    return ids(from, to).stream()
        .map(id -> Document.newBuilder().setId(id).setMetadata(metadata).build())
        .toList();
  }

  private static List<String> ids(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "id-" + i).toList();
  }

  /**
   * Returns metadata with the maximum number of values that a document may have in indexed fields.
   */
  private static Fields tags(int first) {
    return lists(1, 256, first);
  }

  private static Fields lists(int fields, int values, int first) {
    var list = Values.newBuilder();
    IntStream.range(0, values).forEach(i -> list.addValuesBuilder().setInteger(first + i));
    Value value = Value.newBuilder().setList(list).build();
    var metadata = Fields.newBuilder();
    IntStream.range(0, fields)
        .forEach(i -> metadata.addFieldsBuilder().setName("f" + i).setValue(value));
    return metadata.build();
  }
}
