package io.quorate.e2e.documents;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.CollectionChanges;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Compare;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.Transaction;
import io.quorate.client.internal.Results;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the client's document API. */
@Timeout(60)
class DocumentApiIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("documents").inProcess().nodes(1));

  private final QuorateClient client = SHARED.get().node(1).client();
  private DocumentCollection documents;

  @BeforeEach
  void create(TestInfo test) {
    documents = client.collection(test.getTestMethod().orElseThrow().getName());
    documents.create(CollectionOptions.vectors(3, DistanceMetric.COSINE).withIndexes("lang"));
  }

  private static List<String> ids(List<Document> found) {
    return found.stream().map(Document::id).toList();
  }

  private static List<String> ids(SearchResult found) {
    return found.hits().stream().map(hit -> hit.document().id()).toList();
  }

  @Test
  void nestedFieldsAreFilteredSortedSearchedAndUpdated() {
    var books = client.collection("books");
    books.create(
        CollectionOptions.documents().withIndexes("author.born").withTextFields("parts.title"));
    var first =
        Map.of(
            "author",
            Map.of("name", "Ada", "born", 1815L),
            "parts",
            List.of(Map.of("title", "Notes"), Map.of("title", "Engines")));
    books.insert("a", new float[0], first);
    books.insert("b", new float[0], Map.of("author", Map.of("name", "Charles", "born", 1791)));
    assertEquals(first, books.get("a").orElseThrow().metadata());
    assertEquals(1, books.count(Filter.lt("author.born", 1800)));
    assertEquals(1, books.async().count(Filter.contains("parts.title", "gine")).join());
    var byAge = DocumentQuery.where(Filter.all()).ascending("author.born");
    assertEquals(List.of("b", "a"), ids(books.query(byAge).documents()));
    assertEquals(List.of("a"), ids(books.search("engines", 5)));

    var update = Op.updateMetadata("books", "b", Map.of("parts.title", "Engines"));
    assertEquals(
        List.of(new Results.UpdateDocuments(List.of(2L))),
        client.kv().transaction(Transaction.when().then(update)).results());
    assertEquals(2, books.search("engines", 5).hits().size());
    var both =
        books.updateMetadata(List.of("a", "b"), Map.of("author.born", 1900), List.of("parts"));
    assertEquals(List.of(2L, 3L), both.versions());
    assertEquals(2, books.count(Filter.eq("author.born", 1900).and(Filter.exists("author.name"))));
    assertEquals(1, books.deleteWhere(Filter.contains("author.name", "harl")).deleted());
    assertEquals(1, books.count(Filter.all()));
  }

  @Test
  void indexIsBuiltInTheBackgroundAndDropped() {
    documents.upsertAll(
        IntStream.range(0, 2_500).mapToObj(i -> Document.of("d" + i).with("n", i % 10)).toList());
    var altered = documents.alter(CollectionChanges.NONE.withAddedIndexes("n"));
    assertEquals(List.of("lang", "n"), altered.options().indexes());
    assertEquals(List.of("n"), altered.buildingIndexes());
    do {
      assertEquals(250, documents.count(Filter.eq("n", 3)));
    } while (!documents.describe().orElseThrow().buildingIndexes().isEmpty());
    assertEquals(
        List.of("n"),
        documents.alter(CollectionChanges.NONE.withDroppedIndexes("lang")).options().indexes());
    assertEquals(250, documents.count(Filter.eq("n", 3)));
    assertThrows(
        NotFoundException.class,
        () -> documents.alter(CollectionChanges.NONE.withDroppedIndexes("lang")));
  }

  @Test
  void readsBackAnInsertedDocument() {
    var metadata = Map.of("lang", "en", "year", 2024, "price", 9.5, "tags", List.of("a", "b"));
    var written = documents.insert("doc1", new float[] {1, 0.5f, -0.25f}, metadata);
    var found = documents.get("doc1").orElseThrow();
    assertArrayEquals(new float[] {1, 0.5f, -0.25f}, found.vector());
    assertEquals(2024L, found.get("year"));
    assertEquals(9.5, found.get("price"));
    assertEquals(List.of("a", "b"), found.get("tags"));
    assertEquals(1, found.version());
    assertEquals(written.write().revision(), found.createRevision());
    assertEquals(Optional.empty(), documents.get("doc2"));
    assertEquals(1, documents.describe().orElseThrow().documents());
  }

  @Test
  void writesNothingIfAConditionFails() {
    documents.insert(Document.of("a"));
    var both = List.of(Document.of("b"), Document.of("a"));
    assertThrows(PreconditionFailedException.class, () -> documents.insert(both));
    assertEquals(Optional.empty(), documents.get("b"));
    assertEquals(2, documents.replace(Document.of("a").with("x", 1), 1).version().orElseThrow());
    assertThrows(PreconditionFailedException.class, () -> documents.replace(Document.of("a"), 1));
    assertThrows(
        PreconditionFailedException.class, () -> documents.create(CollectionOptions.documents()));
  }

  @Test
  void transactionChangesKeysAndDocumentsAtomically() {
    var name = documents.name();
    var first =
        Transaction.when(Compare.absent(name, "a"))
            .then(Op.put("count", "1"), Op.upsert(name, Document.of("a")))
            .otherwise(Op.deleteDocuments(name, "a"));
    assertTrue(client.kv().transaction(first).succeeded());
    assertEquals(1, documents.get("a").orElseThrow().version());
    var second = client.kv().transaction(first);
    assertFalse(second.succeeded());
    assertEquals(List.of(new Results.DeleteDocuments(1, 0)), second.results());
    // The vector has the wrong number of dimensions, so the whole transaction must fail, including
    // its key-value write.
    var broken =
        Transaction.when()
            .then(Op.put("count", "2"), Op.upsert(name, Document.of("b").withVector(1)));
    assertThrows(InvalidArgumentException.class, () -> client.kv().transaction(broken));
    assertEquals(Optional.of("1"), client.kv().get("count").valueString());
  }

  private void insertMany(int count) {
    var all = new ArrayList<Document>();
    for (var i = 0; i < count; i++) {
      var lang = i % 2 == 0 ? "en" : "de";
      all.add(
          Document.of(
              "d%04d".formatted(i),
              new float[] {1, i, 0},
              Map.of("lang", lang, "number", i, "turned", count - i)));
    }
    for (var from = 0; from < count; from += 1000) {
      documents.insert(all.subList(from, Math.min(count, from + 1000)));
    }
  }

  @Test
  void paginationReturnsEachDocumentOnceInOrder() {
    insertMany(250);
    for (var query :
        List.of(
            DocumentQuery.where(Filter.eq("lang", "en")),
            DocumentQuery.where(Filter.eq("lang", "en")).descending("turned"),
            DocumentQuery.where(Filter.eq("lang", "en")).ascending("number"))) {
      var found = new ArrayList<String>();
      var page = documents.query(query.withLimit(40));
      found.addAll(ids(page.documents()));
      while (page.next().isPresent()) {
        page = documents.query(query.withLimit(40).after(page.next().get()));
        found.addAll(ids(page.documents()));
      }
      assertEquals(IntStream.range(0, 125).mapToObj(i -> "d%04d".formatted(2 * i)).toList(), found);
    }
  }

  @Test
  void searchReturnsNearestMatchesWithScores() {
    insertMany(20);
    var found = documents.search(new float[] {1, 3, 0}, 2, Filter.eq("lang", "en"));
    assertEquals(List.of("d0004", "d0002"), ids(found));
    assertTrue(found.exact());
    var score = 13 / Math.sqrt(10 * 17);
    assertEquals(score, found.hits().getFirst().score(), 1e-12);
    assertEquals(1 - score, found.hits().getFirst().distance(), 1e-12);
    assertEquals(0, found.hits().getFirst().document().vector().length);
    var withVectors = SearchOptions.nearest(1).withVectors();
    var nearest = documents.search(new float[] {2, 6, 0}, withVectors).hits().getFirst();
    assertArrayEquals(new float[] {1, 3, 0}, nearest.document().vector());
    documents.delete("d0003");
    assertEquals(List.of("d0004"), ids(documents.search(new float[] {1, 3, 0}, 1)));
  }

  @Test
  void deleteWhereDeletesThousandsOfMatches() {
    insertMany(2_500);
    assertEquals(1_250, documents.deleteWhere(Filter.eq("lang", "en")).deleted());
    assertEquals(1_250, documents.describe().orElseThrow().documents());
    assertEquals(List.of(), documents.query(Filter.eq("lang", "en")).documents());
    assertEquals(0, documents.deleteWhere(Filter.eq("lang", "en")).deleted());
  }

  @Test
  void dropDeletesTheCollectionAndFreesItsName() {
    insertMany(2_100);
    assertEquals(2_100, documents.drop().documents());
    assertThrows(NotFoundException.class, () -> documents.get("d0001"));
    assertThrows(NotFoundException.class, () -> documents.insert(Document.of("a")));
    assertEquals(Optional.empty(), documents.describe());
    documents.create(CollectionOptions.documents());
    assertEquals(List.of(), documents.query(Filter.all()).documents());
    documents.insert(Document.of("d0001"));
    assertEquals(1, documents.get("d0001").orElseThrow().version());
  }

  @Test
  void supportsHundredsOfCollections() {
    var many = IntStream.range(0, 300).mapToObj(i -> client.collection("many" + i)).toList();
    var before = client.collections().size();
    many.parallelStream()
        .forEach(
            collection -> collection.create(CollectionOptions.vectors(4096, DistanceMetric.DOT)));
    assertEquals(before + 300, client.collections().size());
    many.parallelStream().forEach(DocumentCollection::drop);
    assertEquals(before, client.collections().size());
  }

  @Test
  void rejectsInvalidArgumentsWithAReason() {
    assertRejected("3", () -> documents.insert("a", new float[] {1}, Map.of()));
    assertRejected("zero", () -> documents.insert("a", new float[3], Map.of()));
    assertRejected("finite", () -> documents.insert("a", new float[] {1, Float.NaN, 0}, Map.of()));
    assertRejected("$exists", () -> documents.query(Filter.of(Map.of("a", Map.of("$near", 1)))));
    assertRejected("3", () -> documents.search(new float[] {1}, 10));
    var outOfRange =
        assertThrows(
            IllegalArgumentException.class, () -> documents.search(new float[] {1, 0, 0}, 5000));
    assertEquals("limit must be from 1 to 1000; found 5000", outOfRange.getMessage());
  }

  private static void assertRejected(String expected, Runnable call) {
    var rejection = assertThrows(InvalidArgumentException.class, call::run);
    assertTrue(
        String.valueOf(rejection.getMessage()).contains(expected),
        String.valueOf(rejection.getMessage()));
  }

  @Test
  void supportsLongChainsOfOrConditions() {
    insertMany(30);
    var any = Filter.eq("number", 0);
    for (var i = 1; i < 30; i++) {
      any = any.or(Filter.eq("number", i));
    }
    assertEquals(30, documents.query(any).documents().size());
    var langs = Arrays.asList("de", null);
    assertEquals(15, documents.query(Filter.in("lang", langs)).documents().size());
  }
}
