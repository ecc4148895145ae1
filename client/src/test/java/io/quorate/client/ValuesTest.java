package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.internal.Results;
import io.quorate.proto.v1.Precondition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ValuesTest {
  @Test
  void omittedPartsOfADocumentAreNotPrintedAsEmpty() {
    var document = Document.of("a1");
    assertEquals("Document[id=a1, version=0, metadata={}, vector=[]]", document.toString());
    assertEquals(
        "Document[id=a1, version=0, metadata=(omitted), vector=(omitted)]",
        document.withMetadataOmitted().withVectorOmitted().toString());
  }

  @Test
  @SuppressWarnings("NullAway")
  void nullVectorIsRejectedWithAHint() {
    var failure = assertThrows(NullPointerException.class, () -> Document.of("a1", null, Map.of()));
    assertTrue(failure.toString().contains("empty array"), failure::toString);
  }

  @Test
  void tokensRoundTripThroughText() {
    var token = new Results.ConsistencyToken(Bytes.utf8("group"), 1, 2, 3, 0, 0);
    assertEquals(token, ConsistencyToken.parse(token.toString()));
    assertThrows(IllegalArgumentException.class, () -> ConsistencyToken.parse("nonsense!"));
    assertThrows(IllegalArgumentException.class, () -> ConsistencyToken.parse(""));
  }

  @Test
  void tokensAreOrderedByEpochThenTermThenIndex() {
    var low = new Results.ConsistencyToken(Bytes.EMPTY, 1, 9, 900, 0, 0);
    var high = new Results.ConsistencyToken(Bytes.EMPTY, 2, 1, 1, 0, 0);
    assertEquals(high, low.max(high));
    assertEquals(high, high.max(low));
    var later = new Results.ConsistencyToken(Bytes.EMPTY, 2, 1, 2, 0, 0);
    assertEquals(later, high.max(later));
  }

  @Test
  void operationIdsRoundTripThroughText() {
    var id = new OperationId(4711, 12);
    assertEquals("4711-12", id.toString());
    assertEquals(id, OperationId.parse("4711-12"));
    for (var invalid : List.of("", "4711", "-1", "a-b", "1-")) {
      assertThrows(IllegalArgumentException.class, () -> OperationId.parse(invalid));
    }
  }

  @Test
  void optionsRoundTripThroughText() {
    for (var text : List.of("local", "majority", "all", "3", "all:applied", "2:applied")) {
      assertEquals(text, WriteConcern.parse(text).toString());
    }
    assertEquals(WriteConcern.PRIMARY, WriteConcern.parse("primary"));
    var atLeast =
        Consistency.atLeast(new Results.ConsistencyToken(Bytes.EMPTY, 1, 2, 3, 0, 0)).toString();
    for (var text :
        List.of("linearizable", "lease", "session", "eventual", "bounded:500ms", atLeast)) {
      assertEquals(text, Consistency.parse(text).toString());
    }
    for (var preference : ReadPreference.values()) {
      assertEquals(preference, ReadPreference.parse(preference.toString()));
    }
    assertThrows(IllegalArgumentException.class, () -> Consistency.parse("bounded"));
    assertThrows(IllegalArgumentException.class, () -> WriteConcern.parse("0"));
  }

  @Test
  void transactionBuilderKeepsAllOperations() {
    var transaction =
        Transaction.when(Compare.exists("a"))
            .then(Op.delete("a"))
            .then(Op.put("b", "1"), Op.put("c", "2"))
            .otherwise(Op.get("b"))
            .otherwise(Op.get("c"));
    var expected =
        Transaction.when(Compare.exists("a"))
            .then(Op.delete("a"), Op.put("b", "1"), Op.put("c", "2"))
            .otherwise(Op.get("b"), Op.get("c"));
    assertEquals(expected, transaction);
    assertEquals(3, transaction.message().getThenCount());
    assertEquals(Op.delete("a").message(), transaction.message().getThen(0));
    assertEquals(
        List.of(Op.get("b").message(), Op.get("c").message()),
        transaction.message().getOtherwiseList());
  }

  @Test
  void operationsOfATransactionTakeOptionsWithoutConditions() {
    var key = Bytes.utf8("k");
    assertTrue(
        Op.put(key, key, PutOptions.defaults().withReturnPrevious())
            .message()
            .getPut()
            .getReturnPrevious());
    assertTrue(
        Op.delete(key, DeleteOptions.defaults().withReturnPrevious())
            .message()
            .getDelete()
            .getReturnPrevious());
    assertThrows(
        IllegalArgumentException.class, () -> Op.put(key, key, PutOptions.defaults().ifAbsent()));
    assertThrows(
        IllegalArgumentException.class,
        () -> Op.delete(key, DeleteOptions.defaults().ifVersion(1)));
    assertEquals(Op.delete(key), Op.delete(key, DeleteOptions.defaults().ifCreateRevision(0)));
  }

  @Test
  void optionsAndResultsCanBeComparedAndPrinted() {
    var options = PutOptions.defaults().withLeaseId(7);
    assertEquals(Set.of(options), Set.of(PutOptions.defaults().withLeaseId(7)));
    assertNotEquals(options, options.withReturnPrevious());
    assertEquals("PutOptions[lease_id: 7]", options.toString());
    assertEquals(
        "LockHolder[value=a, fencingToken=1, leaseId=2]",
        new Results.LockHolder("a", 1, 2).toString());
  }

  @Test
  void computesTheEndOfAPrefixRange() {
    assertEquals(Bytes.utf8("b"), Bytes.utf8("a").prefixEnd());
    assertEquals(Bytes.utf8("b"), Bytes.of(new byte[] {'a', (byte) 0xFF}).prefixEnd());
    assertEquals(Bytes.EMPTY, Bytes.of(new byte[] {(byte) 0xFF}).prefixEnd());
    assertTrue(Bytes.utf8("a").compareTo(Bytes.of(new byte[] {(byte) 0xFF})) < 0);
  }

  @Test
  void ifUnchangedRequiresTheRevisionVersionAndCreateRevision() {
    var current =
        new Results.KeyValue(
            Bytes.utf8("k"), Bytes.EMPTY, 3, OptionalLong.empty(), 70, 60, Optional.empty());
    var expected =
        Precondition.newBuilder().setVersion(3).setCreateRevision(60).setRevision(70).build();
    assertEquals(expected, PutOptions.defaults().ifUnchanged(current).message().getPrecondition());
    assertEquals(
        expected, DeleteOptions.defaults().ifUnchanged(current).message().getPrecondition());
  }

  @Test
  void rejectsInvalidRevisionsAndTimesToLive() {
    var put = PutOptions.defaults();
    var zero = assertThrows(IllegalArgumentException.class, () -> put.ifRevision(0));
    assertTrue(String.valueOf(zero.getMessage()).contains("ifAbsent()"), zero.getMessage());
    assertThrows(IllegalArgumentException.class, () -> put.ifRevision(-1));
    assertThrows(IllegalArgumentException.class, () -> put.ifRevision(1).ifAbsent());
    assertThrows(IllegalArgumentException.class, () -> put.withTtl(Duration.ZERO));
    assertThrows(IllegalArgumentException.class, () -> put.withTtl(Duration.ofDays(4000)));
    assertThrows(
        IllegalArgumentException.class, () -> put.withTtl(Duration.ofSeconds(1)).withLeaseId(7));
    assertEquals(
        5,
        put.ifRevision(5)
            .ifVersion(2)
            .ifCreateRevision(3)
            .message()
            .getPrecondition()
            .getRevision());
  }

  @Test
  void rejectsContradictoryPutConditions() {
    var put = PutOptions.defaults();
    assertThrows(IllegalArgumentException.class, () -> put.ifAbsent().ifCreateRevision(4));
    assertThrows(IllegalArgumentException.class, () -> put.ifCreateRevision(4).ifAbsent());
    assertThrows(IllegalArgumentException.class, () -> put.ifAbsent().ifVersion(2));
    assertThrows(IllegalArgumentException.class, () -> put.ifVersion(2).ifAbsent());
    assertEquals(put.ifAbsent(), put.ifAbsent().ifCreateRevision(0));
  }

  @Test
  void limitsTheClientNameInBytes() {
    var builder = QuorateClient.builder().clientName("é".repeat(128));
    assertThrows(IllegalArgumentException.class, () -> builder.clientName("é".repeat(129)));
  }

  @Test
  void limitsTheDimensionOfTheHashingEmbedder() {
    assertEquals(4096, Embedder.hashing(4096).embed("text").length);
    assertThrows(IllegalArgumentException.class, () -> Embedder.hashing(4097));
  }

  @Test
  void adminRejectsANonPositiveTimeout() {
    try (var client = QuorateClient.connect("127.0.0.1:1")) {
      assertThrows(IllegalArgumentException.class, () -> client.admin().withTimeout(Duration.ZERO));
    }
  }
}
