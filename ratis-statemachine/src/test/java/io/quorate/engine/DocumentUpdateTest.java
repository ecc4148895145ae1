package io.quorate.engine;

import static io.quorate.TestMetadata.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.TestResults;
import io.quorate.command.Command.ClientOperation;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.OperationResult;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests partial updates of documents, and the embedder setting of collections. */
class DocumentUpdateTest extends EngineFixture {
  private static final EmbedderConfig EMBEDDER =
      EmbedderConfig.newBuilder().setUrl("http://[::1]:8080/v1").setField("text").build();

  private void create(Map<String, ?> metadata) {
    driver.run(
        TestOperations.createCollection(
            Collection.newBuilder().setName("c").setDimension(1).addIndexes("a.n").build()));
    var document = Document.newBuilder().setId("d").addVector(2).setMetadata(fields(metadata));
    driver.run(TestOperations.putDocuments("c", List.of(document.build()), TestOperations.NONE));
  }

  private static ClientOperation update(Map<String, ?> set, String... unset) {
    return TestOperations.updateDocuments(
        "c", List.of("d"), fields(set), List.of(unset), TestOperations.NONE);
  }

  private Document stored() {
    try (StateView view = driver.engine.view()) {
      var get = GetDocuments.newBuilder().setCollection("c").addIds("d").setVectors(true);
      return view.documents(get.build()).getDocuments(0);
    }
  }

  @Test
  void setsAndRemovesPathsAndKeepsTheRest() {
    create(Map.of("a", Map.of("n", 1, "old", 1), "flat.name", 1, "kept", 1));
    assertEquals(
        TestResults.updateDocuments(List.of(2L)),
        driver.run(
            update(Map.of("a.n", 2, "b.c.d", 3, "flat.name", 4), "a.old", "kept.x", "no.x")));
    assertEquals(
        fields(
            Map.of(
                "a", Map.of("n", 2), "b", Map.of("c", Map.of("d", 3)), "flat.name", 4, "kept", 1)),
        stored().getMetadata());
    assertEquals(List.of(2f), stored().getVectorList());
    assertTrue(stored().getRevision() > stored().getCreateRevision());
  }

  @Test
  void nestedNamesMayBeginWithADollarSign() {
    create(Map.of("a", Map.of("$ref", 1, "$old", 1)));
    var list = List.of(Map.of("$gt", 3));
    driver.run(update(Map.of("a.$ref", 2, "b", list), "a.$old"));
    assertEquals(fields(Map.of("a", Map.of("$ref", 2), "b", list)), stored().getMetadata());
  }

  @Test
  void updateOperatorsAreRejectedOnlyInUpdates() {
    var metadata = Map.of("views", Map.of("$inc", 1));
    create(metadata);
    assertEquals(fields(metadata), stored().getMetadata());
    var error = assertThrows(InvalidCommandException.class, () -> update(metadata));
    assertTrue(error.toString().contains("$inc in field \"views\""), error::toString);
    var reference = Map.of("views", Map.of("$ref", 1));
    driver.run(update(reference));
    assertEquals(fields(reference), stored().getMetadata());
  }

  @Test
  void rejectedUpdateChangesNothing() {
    create(Map.of("list", List.of(Map.of("n", 1))));
    Document before = stored();
    var set = fields(Map.of("n", 1));
    var missing =
        TestOperations.updateDocuments("c", List.of("d", "x"), set, List.of(), TestOperations.NONE);
    var stale =
        TestOperations.updateDocuments(
            "c", List.of("d"), set, List.of(), TestOperations.ifVersion(2));
    var transaction =
        TestOperations.transaction(List.of(), List.of(update(Map.of("m", 1)), missing), List.of());
    assertEquals(ErrorCode.NOT_FOUND, Driver.reason(driver.run(missing)));
    assertEquals(ErrorCode.NOT_FOUND, Driver.reason(driver.run(transaction)));
    assertEquals(ErrorCode.PRECONDITION_FAILED, Driver.reason(driver.run(stale)));
    assertEquals(
        ErrorCode.INVALID_ARGUMENT, Driver.reason(driver.run(update(Map.of("list.n", 2)))));
    assertEquals(before, stored());
  }

  @Test
  void documentCannotGrowPastItsLimits() {
    create(Map.of("x", "x".repeat(Limits.DOCUMENT_BYTES - 1000)));
    int length = 1000;
    while (Driver.reasonIs(
        driver.run(update(Map.of("y", "y".repeat(length)))), ErrorCode.TOO_LARGE)) {
      length--;
    }
    // The largest result of an update is exactly the largest document that a put accepts.
    var largest = Document.newBuilder().setId("d").addVector(2).setMetadata(stored().getMetadata());
    assertEquals(Limits.DOCUMENT_BYTES, largest.build().getSerializedSize());

    var half = Collections.nCopies(50, Collections.nCopies(1000, true));
    assertFalse(driver.run(update(Map.of("x", half))).hasRejected());
    assertEquals(ErrorCode.TOO_LARGE, Driver.reason(driver.run(update(Map.of("y", half)))));
    var indexed = Collections.nCopies(Limits.INDEXED_VALUES + 1, 1);
    assertEquals(
        ErrorCode.INVALID_ARGUMENT, Driver.reason(driver.run(update(Map.of("a.n", indexed)))));
  }

  @Test
  void updateOfManyDocumentsStaysWithinTheWorkBudget() {
    create(Map.of());
    var ids = IntStream.range(0, 1000).mapToObj(Integer::toString).toList();
    var documents = ids.stream().map(id -> Document.newBuilder().setId(id).build()).toList();
    driver.run(TestOperations.putDocuments("c", documents, TestOperations.NONE));
    var large = fields(Map.of("x", "x".repeat(100_000)));
    OperationResult result =
        driver.run(TestOperations.updateDocuments("c", ids, large, List.of(), TestOperations.NONE));
    assertTrue(result.getRejected().getMessage().contains("work limit"), result::toString);
    var small = fields(Map.of("a.n", 1));
    assertFalse(
        driver
            .run(TestOperations.updateDocuments("c", ids, small, List.of(), TestOperations.NONE))
            .hasRejected());
  }

  @Test
  void rejectsInvalidPaths() {
    for (String path : List.of("a..b", "a.", "$a.b", "a.".repeat(17) + "a", "x", "x.y")) {
      assertThrows(InvalidCommandException.class, () -> update(Map.of(path, 1), "x"), path);
    }
  }

  @Test
  void embedderIsValidatedSetAndRemoved() {
    driver.run(
        TestOperations.createCollection(
            Collection.newBuilder().setName("c").setDimension(1).build()));
    assertEquals(EMBEDDER, setEmbedder(EMBEDDER.toBuilder().clearField().build()).getEmbedder());
    assertFalse(setEmbedder(EmbedderConfig.getDefaultInstance()).hasEmbedder());
    for (String url : List.of("", "file:///x", "http://", "http://user:password@host/v1")) {
      var invalid = EMBEDDER.toBuilder().setUrl(url).build();
      assertThrows(InvalidCommandException.class, () -> setEmbedder(invalid), url);
    }
  }

  private Collection setEmbedder(EmbedderConfig embedder) {
    var alter = TestOperations.alterCollection("c", List.of(), List.of(), embedder);
    return driver.run(alter).getCollection().getCollection();
  }
}
