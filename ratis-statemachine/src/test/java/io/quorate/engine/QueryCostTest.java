package io.quorate.engine;

import static io.quorate.TestMetadata.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.quorate.TestOperations;
import io.quorate.document.SearchIndex;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CountDocuments;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.QueryExplanation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.SearchDocuments;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the work of an indexed query depends on its result, not on the collection's size. */
class QueryCostTest {
  private static final int DOCUMENTS = 10_000;

  private static Driver driver;
  private static StateView view;

  @BeforeAll
  static void load(@TempDir Path directory) {
    driver = new Driver(directory);
    var collection =
        Collection.newBuilder()
            .setName("c")
            .setDimension(1)
            .setMetric(DistanceMetric.EUCLIDEAN)
            .addAllIndexes(List.of("ts", "tenant", "category", "irregular", "tags"));
    driver.run(TestOperations.createCollection(collection.build()));
    for (int from = 0; from < DOCUMENTS; from += 500) {
      var batch = IntStream.range(from, from + 500).mapToObj(QueryCostTest::document).toList();
      assertFalse(
          driver.run(TestOperations.putDocuments("c", batch, TestOperations.NONE)).hasRejected());
    }
    view = driver.engine.view();
  }

  @AfterAll
  static void close() {
    view.close();
    driver.close();
  }

  private static Document document(int n) {
    var metadata =
        new TreeMap<String, Object>(
            Map.of("ts", n, "tenant", "t" + n % 100, "category", "c" + n % 10));
    metadata.put("tags", List.of("all", "t" + n % 100));
    if (n % 2_000 != 1_999) {
      metadata.put("irregular", n == 1 ? List.of(1, 2) : n);
    }
    return Document.newBuilder().setId("d" + n).addVector(n).setMetadata(fields(metadata)).build();
  }

  private static Map<String, ?> range(String field, int from, int to) {
    return Map.of(field, Map.of("$gte", from, "$lt", to));
  }

  static List<Arguments> filters() {
    return List.of(
        arguments(Map.of("tenant", "t7"), 100),
        arguments(range("ts", 9_900, 10_000), 100),
        arguments(range("ts", 5_000, 5_100), 100),
        arguments(range("irregular", 5_000, 5_100), 100),
        arguments(Map.of("tenant", "t7", "category", "c7"), 100),
        arguments(Map.of("tenant", "none", "category", "c7"), 0),
        arguments(Map.of("$or", List.of(Map.of("tenant", "t7"), Map.of("tenant", "t8"))), 200),
        arguments(Map.of("tenant", Map.of("$in", List.of("t7", "t8"))), 200),
        arguments(Map.of("tags", Map.of("$all", List.of("all", "t7"))), 100),
        arguments(Map.of("irregular", Map.of("$exists", false)), 5),
        arguments(Map.of("category", "c7"), 1_000));
  }

  @ParameterizedTest
  @MethodSource("filters")
  void costOfAFilterFollowsItsMatches(Map<String, ?> filter, int matches) {
    for (int limit : List.of(1_000, 100, 10)) {
      assertEquals(matches, readPages(query(filter).setLimit(limit)));
      assertEquals(matches, readPages(query(filter).setLimit(limit).setDescending(true)));
    }
    assertEquals(matches, readPages(query(filter).setLimit(1_000).setOrderBy("ts")));
    ReadReply count = view.count(count(filter), () -> {});
    assertEquals(matches, count.getCount());
    assertCheap(count.getExplanation(), matches);
    var search =
        SearchDocuments.newBuilder().setCollection("c").addVector(0).setLimit(10).setExplain(true);
    var explanation =
        view.search(search.setFilter(fields(filter)).build(), SearchIndex.NONE, () -> {})
            .getExplanation();
    assertEquals(matches, explanation.getVectorsCompared());
    assertCheap(explanation.getFilter(), matches);
  }

  static List<Arguments> orders() {
    return List.of(
        arguments("", Map.of(), DOCUMENTS),
        arguments("ts", Map.of(), DOCUMENTS),
        arguments("ts", range("ts", 3_000, 6_000), 3_000),
        arguments("category", Map.of(), DOCUMENTS),
        arguments("irregular", Map.of(), DOCUMENTS),
        arguments("tags", Map.of(), DOCUMENTS));
  }

  @ParameterizedTest
  @MethodSource("orders")
  void everyPageOfAnIndexedOrderIsCheap(String field, Map<String, ?> filter, int matches) {
    assertEquals(
        matches, readPages(query(filter).setOrderBy(field).setLimit(10).setDescending(true)));
    assertEquals(matches, readPages(query(filter).setOrderBy(field).setLimit(10)));
  }

  @Test
  void theCheaperOfTheFiltersIndexAndTheOrdersIndexWins() {
    var latest = query(Map.of("tenant", "t7")).setOrderBy("ts").setDescending(true).setLimit(10);
    assertPlan("index scan on tenant, then sort", 200, latest);
    latest.setFilter(fields(Map.of("category", Map.of("$gt", "c0"))));
    assertPlan("index scan on ts, backward", 300, latest);
    assertPlan("collection scan", 200, query(range("ts", 0, DOCUMENTS)).setLimit(10));
    assertPlan("collection scan", DOCUMENTS, query(Map.of("other", 1)));
  }

  @Test
  void aLongListOfValuesDoesNotOutrunAMoreSelectiveIndex() {
    var values = Map.of("$in", IntStream.range(0, 1_000).boxed().toList());
    var reply = view.count(count(Map.of("irregular", values, "ts", 7)), () -> {});
    assertCheap(reply.getExplanation(), 1);
  }

  @Test
  void aCountReadsADocumentOnceForAllOfItsValues() {
    var reply = view.count(count(range("irregular", 1, 3)), () -> {});
    assertEquals(2, reply.getCount());
    assertEquals(2, reply.getExplanation().getDocumentsExamined());
  }

  @Test
  void largeCountsReadOnlyTheIndexOrScanTheCollection() {
    ReadReply covered = view.count(count(range("ts", 0, 9_000)), () -> {});
    assertEquals(9_000, covered.getCount());
    assertEquals(9_000, examined(covered.getExplanation()));
    ReadReply scanned = view.count(count(Map.of("tags", "all")), () -> {});
    assertEquals(DOCUMENTS, scanned.getCount());
    assertEquals("collection scan", scanned.getExplanation().getPlan());
  }

  @Test
  void longIndexScansCanBeCanceled() {
    Runnable cancel =
        () -> {
          throw new CancellationException();
        };
    var count = count(range("ts", 0, 9_000));
    assertThrows(CancellationException.class, () -> view.count(count, cancel));
    var query = query(Map.of("other", 1)).setOrderBy("ts").setDescending(true).build();
    assertThrows(CancellationException.class, () -> view.query(query, cancel));
  }

  private static QueryDocuments.Builder query(Map<String, ?> filter) {
    return QueryDocuments.newBuilder()
        .setCollection("c")
        .setFilter(fields(filter))
        .setIdsOnly(true)
        .setExplain(true);
  }

  private static CountDocuments count(Map<String, ?> filter) {
    return CountDocuments.newBuilder()
        .setCollection("c")
        .setFilter(fields(filter))
        .setExplain(true)
        .build();
  }

  /** Checks the cost of every page, and returns the number of documents. */
  private static int readPages(QueryDocuments.Builder query) {
    int documents = 0;
    do {
      ReadReply reply = view.query(query.build(), () -> {});
      assertCheap(reply.getExplanation(), reply.getDocuments().getDocumentsCount());
      documents += reply.getDocuments().getDocumentsCount();
      query.setPage(reply.getDocuments().getNextPage());
    } while (!query.getPage().isEmpty());
    return documents;
  }

  private static void assertPlan(String plan, int maxExamined, QueryDocuments.Builder query) {
    QueryExplanation explanation = view.query(query.build(), () -> {}).getExplanation();
    assertEquals(plan, explanation.getPlan());
    assertTrue(examined(explanation) <= maxExamined, explanation::toString);
  }

  private static void assertCheap(QueryExplanation explanation, int results) {
    long examined = examined(explanation);
    assertTrue(
        examined >= results && examined <= 10L * results + 100,
        () -> explanation.getPlan() + " examined " + examined + " records for " + results);
  }

  private static long examined(QueryExplanation explanation) {
    return explanation.getDocumentsExamined() + explanation.getIndexEntriesExamined();
  }
}
