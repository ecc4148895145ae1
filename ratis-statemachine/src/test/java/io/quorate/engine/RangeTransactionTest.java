package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Requester;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests the limits, expiry and ownership of ranges. {@link RangeModelTest} tests their results. */
class RangeTransactionTest extends EngineFixture {
  private static final Requester ALICE = new Requester("alice", true);
  private static final Requester BOB = new Requester("bob", true);

  @Test
  void aWriteFailsAsAWholeIfARangeExceedsTheWorkLimit() {
    fill(17_000, "value: 'v'");
    for (String part :
        List.of(
            "compares { end: '' version: 1 }",
            "then { get_range { count_only: true } }",
            "then { get_range { order: REVISION limit: 1 } }",
            "then { delete_range { complete: true } }")) {
      assertTooLarge(
          "transaction { then { put { key: 'a' } } then { transaction { " + part + " } } }");
    }
    assertTooLarge("transaction { compares { end: '' version: 1 } }");
    assertEquals(List.of("k16999"), keys(write("get_range { descending: true limit: 1 }")));
    assertEquals(
        15_000, write("get_range { end: 'k15000' count_only: true }").getGetRange().getCount());
    assertEquals(17_000, read("get_range { count_only: true }", 0).getGetRange().getCount());
    var deleted = write("transaction { then { delete_range { end: 'k02600' complete: true } } }");
    assertEquals(2600, deleted.getTransaction().getResults(0).getDeleteRange().getDeleted());
  }

  @Test
  void theWorkLimitBoundsTheNumberOfSeeks() {
    String compare = "compares { key: 'a' end: 'b' exists: false } ";
    for (String part :
        List.of(
            compare,
            "then { get_range { start: 'a' end: 'b' } }",
            "then { delete_range { start: 'a' end: 'b' complete: true } }")) {
      assertTooLarge("transaction { " + part.repeat(200) + " }");
      assertTrue(
          write("transaction { " + compare.repeat(16) + part.repeat(128) + " }").hasTransaction());
      String singleKey = part.replace("'b'", "'a\\0'");
      assertTrue(write("transaction { " + singleKey.repeat(512) + " }").hasTransaction());
    }
  }

  @Test
  void aBacklogOfExpiredKeysDefersATransaction() {
    fill(17_000, "ttl_ms: 1000");
    driver.timeMs += 1000;
    OperationResult result = Results.DEFERRED;
    for (int i = 0; i < 20 && result.equals(Results.DEFERRED); i++) {
      result =
          write("transaction { compares { end: '' exists: false } then { put { key: 'a' } } }");
    }
    assertTrue(result.getTransaction().getSucceeded(), result.toString());
    assertEquals(List.of("a"), keys(read("get_range {}", 1000)));
  }

  @Test
  void theResultsOfAllLevelsShareOneSizeLimit() {
    driver.put("a", "v".repeat(Limits.VALUE_BYTES));
    driver.put("b", "v".repeat(Limits.VALUE_BYTES));
    String twice =
        "transaction { then { get { key: 'a' } } then { transaction { then { get_range { limit: 1 }"
            + " } } } }";
    assertTooLarge(twice);
    assertTrue(read(twice, 3 << 20).hasRejected());
    assertTrue(read(twice, 4 << 20).hasTransaction());
    assertTooLarge("get_range {}");
    assertTooLarge("delete_range { complete: true return_previous: true }");
    assertTooLarge("transaction { then { delete_range { return_previous: true } } }");
    var partial = write("delete_range { return_previous: true }").getDeleteRange();
    assertEquals(1, partial.getPreviousCount());
    assertEquals("b", partial.getResume().toStringUtf8());
  }

  @Test
  void aSortWithALimitReservesMemoryOnlyForItsResult() {
    fill(2000, "value: '" + "v".repeat(1000) + "'");
    var reserved = new AtomicLong();
    try (StateView view = driver.engine.view()) {
      var newest = parse("get_range { order: REVISION descending: true limit: 2 }");
      var result = view.metered(reserved::addAndGet).evaluate(newest, Long.MAX_VALUE);
      assertEquals(List.of("k01500", "k01501"), keys(result));
    }
    assertTrue(reserved.get() > 2000 && reserved.get() < 10_000, reserved::toString);
  }

  @Test
  void dueKeysOfARangeExpireFirstWithTheirOwnRevision() {
    for (String part :
        List.of(
            "compares { key: 'a' end: 'b' exists: false }",
            "then { get_range { start: 'a' end: 'b' limit: 1 } }",
            "then { delete_range { start: 'a' end: 'b' complete: true return_previous: true } }")) {
      long revision = write("put { key: 'a1' ttl_ms: 1 }").getRevision();
      var result =
          write("transaction { then { transaction { " + part + " then { put { key: 'z' } } } } }");
      assertEquals(revision + 2, result.getRevision(), part);
      assertEquals(0, Results.valueBytes(result), part);
      assertEquals(List.of("z"), keys(read("get_range {}", 1000)), part);
    }
  }

  @Test
  void aRangeSkipsDueKeysThatAnEarlierStepHasUncovered() {
    List.of("a", "b", "d").forEach(key -> driver.put(key, ""));
    write("put { key: 'c' ttl_ms: 1 }");
    var result =
        write("transaction { then { delete_range { end: 'c' } } then { get_range { limit: 1 } } }");
    assertEquals(List.of("d"), keys(result.getTransaction().getResults(1)));
    assertEquals(List.of("d"), keys(read("get_range {}", 1000)));
  }

  @Test
  void keepingTheLeaseKeepsTheExpirationTime() {
    write("put { key: 'k' ttl_ms: 100 }");
    write("put { key: 'k' value: 'new' keep_lease: true }");
    assertEquals(98, write("get { key: 'k' }").getGet().getKv().getTtlMs());
    driver.timeMs += 100;
    assertEquals(
        ErrorCode.PRECONDITION_FAILED, Driver.reason(write("put { key: 'k' keep_lease: true }")));
  }

  @Test
  void aPutThatKeepsSomethingCannotBeAcknowledgedEarly() {
    assertFalse(command("put { key: 'k' keep_lease: true }").isPlainPut());
    assertFalse(command("put { key: 'k' keep_value: true }").isPlainPut());
  }

  @Test
  void onlyTheOwnerCanKeepOrCompareALease() {
    write(ALICE, "lease_grant { lease_id: 7 ttl_ms: 60000 }");
    write(ALICE, "put { key: 'k' lease_id: 7 }");
    String keep = "put { key: 'k' keep_lease: true }";
    for (String operation :
        List.of(
            keep,
            "transaction { then { transaction { compares { key: 'k' lease_id: 7 } } } }",
            "transaction { compares { key: 'a' end: '' lease_id: 7 } }")) {
      assertEquals(ErrorCode.NOT_FOUND, Driver.reason(write(BOB, operation)), operation);
      assertFalse(Results.isRejection(write(ALICE, operation)), operation);
    }
    assertTrue(write(new Requester("alice", false), keep).hasPut());
    assertTrue(
        write(BOB, "transaction { compares { key: 'z' end: 'a' lease_id: 7 } }").hasTransaction());
  }

  @Test
  void aReadOnlyTransactionComparesDocuments() {
    write("create_collection { collection { name: 'c' } }");
    String exists =
        "transaction { compares { document { collection: 'c' compare { key: 'd' exists: true } } }"
            + " }";
    assertFalse(read(exists, 0).getTransaction().getSucceeded());
    write(
        "transaction { then { transaction { then { put_documents { collection: 'c' documents { id:"
            + " 'd' } } } } } }");
    assertTrue(read(exists, 0).getTransaction().getSucceeded());
  }

  private void fill(int count, String fields) {
    for (int first = 0; first < count; first += 500) {
      var steps = new StringBuilder();
      for (int i = first; i < first + 500; i++) {
        steps.append(String.format(Locale.ROOT, "then { put { key: 'k%05d' %s } }", i, fields));
      }
      write("transaction { " + steps + " }");
    }
  }

  private void assertTooLarge(String operation) {
    String before = driver.engine.digest().root();
    assertEquals(ErrorCode.TOO_LARGE, Driver.reason(write(operation)), operation);
    assertEquals(before, driver.engine.digest().root(), operation);
  }

  private OperationResult write(String operation) {
    return write(Requester.NONE, operation);
  }

  private OperationResult write(Requester user, String operation) {
    return driver.entry(command(operation).by(user)).getFirst().result();
  }

  private OperationResult read(String operation, long maxBytes) {
    try (StateView view = driver.engine.view()) {
      return view.evaluate(parse(operation), maxBytes);
    }
  }

  private static List<String> keys(OperationResult result) {
    List<KeyValue> records = result.getGetRange().getKvsList();
    return records.stream().map(record -> record.getKey().toStringUtf8()).toList();
  }

  private static ProposedCommand command(String operation) {
    return ProposedCommand.of(new ClientOperation(parse(operation)));
  }

  private static Operation parse(String text) {
    try {
      return TextFormat.parse(text, Operation.class);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
