package io.quorate.e2e.documents;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionChanges;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Embedder;
import io.quorate.client.EmbedderConfig;
import io.quorate.client.Filter;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.ResultTooLargeException;
import io.quorate.client.SearchOptions;
import io.quorate.client.Transaction;
import io.quorate.client.internal.Results;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that document writes through the Java and HTTP APIs either preserve the user's data or are
 * rejected.
 */
@Timeout(60)
class DocumentSafetyIT {
  private static final float[] VECTOR = {1, 2};
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("document-safety").inProcess().nodes(1));

  private final ClusterNode node = SHARED.get().node(1);
  private final QuorateClient client = node.client();
  private DocumentCollection documents;

  @BeforeEach
  void create(TestInfo test) {
    documents = client.collection(test.getTestMethod().orElseThrow().getName());
    documents.create(CollectionOptions.vectors(2, DistanceMetric.COSINE).withIndexes("lang"));
    documents.insert("a", VECTOR, Map.of("lang", "en", "tags", List.of("x")));
  }

  @AfterAll
  static void closeHttpClient() {
    HTTP.close();
  }

  private Document stored() {
    return documents.get("a").orElseThrow();
  }

  private long count() {
    return documents.describe().orElseThrow().documents();
  }

  /**
   * Sends an HTTP POST request with the given JSON fields and checks the response status. For
   * readability, {@code fields} uses single quotes in place of double quotes.
   */
  private String post(int status, String call, String fields) {
    var body = ("{" + fields + "}").replace('\'', '"');
    return send(
        status,
        HttpRequest.newBuilder(uri(call))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body)));
  }

  private URI uri(String path) {
    return URI.create("http://" + node.http() + "/v1/collections/" + documents.name() + "/" + path);
  }

  private String send(int status, HttpRequest.Builder request) {
    try {
      var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertEquals(status, response.statusCode(), response.body());
      return response.body().replace('"', '\'');
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static void assertContains(String expected, Object actual) {
    assertTrue(actual.toString().contains(expected), actual::toString);
  }

  @Test
  void documentReadWithoutItsVectorCannotBeWrittenBack() {
    for (var read :
        List.of(
            documents.search(VECTOR, 1).hits().getFirst().document(),
            documents.query(Filter.all()).documents().getFirst())) {
      var changed = read.with("clicks", 1);
      assertContains(
          "updateMetadata",
          assertThrows(
              IllegalArgumentException.class, () -> documents.replace(changed, read.version())));
      assertThrows(IllegalArgumentException.class, () -> documents.upsert(changed));
      assertThrows(IllegalArgumentException.class, () -> Op.upsert(documents.name(), changed));
      assertArrayEquals(VECTOR, stored().vector());
      documents.upsert(changed.withVector(VECTOR));
    }
  }

  @Test
  void documentThatHasNoVectorCanBeWrittenBack() {
    documents.upsert(Document.of("a"));
    documents.upsert(documents.query(Filter.all()).documents().getFirst().with("clicks", 1));
    assertEquals(Map.of("clicks", 1L), stored().metadata());
  }

  @Test
  void replaceWithVersionZeroIsNotAnUnconditionalWrite() {
    var changed = stored().with("clicks", 1);
    assertThrows(
        IllegalArgumentException.class, () -> documents.replace(changed, changed.version()));
  }

  @Test
  void updateMetadataKeepsTheVectorAndOtherFields() {
    assertEquals(
        2,
        documents.updateMetadata("a", Map.of("n", 0.1f), List.of("tags")).version().orElseThrow());
    assertEquals(Map.of("lang", "en", "n", 0.1), stored().metadata());
    assertEquals("a", documents.search(VECTOR, 1).hits().getFirst().document().id());
    assertThrows(NotFoundException.class, () -> documents.updateMetadata("b", Map.of("n", 1)));
    assertThrows(
        IllegalArgumentException.class,
        () -> documents.updateMetadata("a", Map.of("n", 1), List.of("n")));
  }

  @Test
  void concurrentUpdatesLoseNoField() {
    var updates = new ArrayList<CompletableFuture<?>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var i = 0; i < 8; i++) {
        var fields = "'ids':['a'],'set':{'http%d':1}".formatted(i);
        updates.add(CompletableFuture.runAsync(() -> post(200, "update", fields), threads));
        updates.add(documents.async().updateMetadata("a", Map.of("java" + i, 1)));
      }
    }
    updates.forEach(CompletableFuture::join);
    assertEquals(2 + 16, stored().metadata().size());
    assertEquals(1 + 16, stored().version());
    assertArrayEquals(VECTOR, stored().vector());
  }

  @Test
  void deeplyNestedMetadataIsRejected() {
    Object deepest = 1L;
    for (var i = 0; i < 16; i++) {
      deepest = Map.of("a", deepest);
    }
    var metadata = Map.of("a", deepest);
    client
        .kv()
        .transaction(Transaction.when().then(Op.updateMetadata(documents.name(), "a", metadata)));
    assertEquals(deepest, documents.search(VECTOR, 1).hits().getFirst().document().get("a"));
    assertEquals(1, documents.count(Filter.eq("a" + ".a".repeat(16), 1)));
    assertThrows(IllegalArgumentException.class, () -> stored().with("b", metadata));
    assertThrows(
        InvalidArgumentException.class,
        () -> documents.updateMetadata("a", Map.of("b.c", metadata.get("a"))));
    for (var depth : new int[] {17, 40, 2_000}) {
      var json = "{'a':".repeat(depth + 1) + "1" + "}".repeat(depth + 1);
      assertContains(
          "nest", post(400, "documents", "'documents':[{'id':'b','metadata':" + json + "}]"));
      assertContains("nest", post(400, "update", "'ids':['a'],'set':" + json));
      post(400, "query", "'filter':" + json);
    }
    assertEquals(1, count());
    assertEquals(2, stored().version());
  }

  @Test
  void createIfAbsentComparesTheOptions() {
    var other = client.collection("createdConcurrently");
    var options = CollectionOptions.vectors(2, DistanceMetric.DOT).withIndexes("x", "y");
    var calls = Stream.generate(() -> other.async().createIfAbsent(options)).limit(8).toList();
    assertEquals(1, calls.stream().map(call -> call.join().createRevision()).distinct().count());
    other.createIfAbsent(options.withIndexes("y", "x"));
    // An index that an operator has added must not stop the application from starting.
    other.createIfAbsent(options.withIndexes("x"));
    for (var different :
        List.of(
            options.withIndexes("x", "z"),
            options.withEmbedder(EmbedderConfig.of("http://localhost/v1", "m")),
            options.withTextFields("t"),
            CollectionOptions.vectors(3, DistanceMetric.DOT).withIndexes("x", "y"),
            CollectionOptions.vectors(2, DistanceMetric.COSINE).withIndexes("x", "y"))) {
      assertThrows(PreconditionFailedException.class, () -> other.createIfAbsent(different));
    }
  }

  @Test
  void searchThatIsTooLargeCanReturnIdsOnly() {
    for (var i = 0; i < 4; i++) {
      documents.insert("large" + i, VECTOR, Map.of("text", "x".repeat(900_000)));
    }
    assertContains(
        "withIdsOnly",
        assertThrows(ResultTooLargeException.class, () -> documents.search(VECTOR, 5)));
    var hits = documents.search(VECTOR, SearchOptions.nearest(5).withIdsOnly()).hits();
    assertEquals(5, hits.size());
    var hit = hits.getFirst().document();
    assertEquals(Map.of(), hit.metadata());
    assertThrows(IllegalArgumentException.class, () -> documents.upsert(hit.withVector(VECTOR)));
  }

  @Test
  void searchAllRepeatsOnlyASearchWhoseResultIsTooLarge() {
    for (var i = 0; i < 4; i++) {
      documents.insert("large" + i, VECTOR, Map.of("text", "x".repeat(900_000)));
    }
    var errors = new CopyOnWriteArrayList<String>();
    var builder = node.clientBuilder();
    try (var other =
        builder
            .requestListener(request -> request.error().ifPresent(code -> errors.add(code.name())))
            .build()) {
      var same = other.collection(documents.name());
      assertThrows(
          InvalidArgumentException.class,
          () -> same.searchAll(new float[] {1}, SearchOptions.nearest(5)));
      assertEquals(5, same.searchAll(VECTOR, SearchOptions.nearest(5)).hits().size());
    }
    // The second oversized result is that of reading all documents at once.
    assertEquals(List.of("INVALID_ARGUMENT", "RESULT_TOO_LARGE", "RESULT_TOO_LARGE"), errors);
    assertContains("RESULT_TOO_LARGE", post(422, "search", "'vector':[1,2],'limit':5"));
  }

  @Test
  void timesAreFilteredSortedAndDeletedChronologically() {
    var times =
        List.<Object>of(
            "2024-01-01T08:59+09:00",
            Instant.parse("2024-01-01T00:00:00Z"),
            "2024-01-01T00:00:00.5Z",
            "2023-12-31T20:00-05:00");
    documents.alter(CollectionChanges.NONE.withAddedIndexes("indexed"));
    for (var i = 0; i < times.size(); i++) {
      documents.insert("t" + i, VECTOR, Map.of("indexed", times.get(i), "plain", times.get(i)));
    }
    await().until(() -> documents.describe().orElseThrow().buildingIndexes().isEmpty());
    var midnight = "2024-01-01T01:00:00+01:00";
    for (var field : List.of("indexed", "plain")) {
      assertEquals(1, documents.count(Filter.eq(field, midnight)));
      assertEquals(1, documents.count(Filter.lt(field, midnight)));
      assertEquals(2, documents.count(Filter.gt(field, midnight)));
      assertEquals(4, documents.count(Filter.in(field, times)));
    }
    var sorted =
        documents.query(DocumentQuery.where(Filter.exists("plain")).ascending("plain")).documents();
    assertEquals(List.of("t0", "t1", "t2", "t3"), sorted.stream().map(Document::id).toList());
    assertEquals(times.getFirst(), sorted.getFirst().get("plain"));
    assertEquals(3, documents.deleteWhere(Filter.gte("indexed", midnight)).deleted());
    assertTrue(documents.get("t0").isPresent());
  }

  @Test
  void textsAreInsertedWithTheirMetadata() {
    var texts = documents.withEmbeddings(Embedder.hashing(2), "text");
    texts.insertAll(List.of(Document.of("b").with("text", "hello").with("lang", "de")));
    var found = documents.get("b").orElseThrow();
    assertEquals(Map.of("text", "hello", "lang", "de"), found.metadata());
    assertEquals(2, found.vector().length);
    assertThrows(IllegalArgumentException.class, () -> texts.insertAll(List.of(Document.of("c"))));
  }

  @Test
  void httpRejectsUnpairedSurrogatesInEveryString() {
    assertContains(
        "documents/0/metadata/s",
        post(400, "documents", "'documents':[{'id':'b','metadata':{'s':'\\ud800'}}]"));
    assertContains("documents/0/id", post(400, "documents", "'documents':[{'id':'b\\udc00'}]"));
    assertContains("set", post(400, "update", "'ids':['a'],'set':{'\\ud800':1}"));
    assertContains(
        "set/l/1", post(400, "update", "'ids':['a'],'set':{'l':['x','\\udc00\\ud800']}"));
    assertContains("ids/1", post(400, "delete", "'ids':['a','\\ud800']"));
    assertContains("filter/lang", post(400, "query", "'filter':{'lang':'\\ud800x'}"));
    assertEquals(1, count());
    assertEquals(1, stored().version());

    post(200, "update", "'ids':['a'],'set':{'s':'\\ud83d\\ude00'}");
    assertEquals(Character.toString(0x1F600), stored().metadata().get("s"));
  }

  @Test
  void httpGetReturnsTheVector() {
    var uri = uri("documents/a");
    assertContains("'vector':[1.0,2.0]", send(200, HttpRequest.newBuilder(uri)));
  }

  @Test
  void httpRejectsADocumentThatWasReadWithoutItsVector() {
    assertContains("'vector_omitted':true", post(200, "query", "'limit':1"));
    assertContains(
        "vector_omitted", post(400, "documents", "'documents':[{'id':'a','vector_omitted':true}]"));
    assertArrayEquals(VECTOR, stored().vector());
    post(200, "documents", "'documents':[{'id':'a','vector':[]}]");
    assertArrayEquals(new float[0], stored().vector());
  }

  @Test
  void httpUpdateKeepsTheVectorAndOtherFields() {
    assertContains(
        "'versions':[2]", post(200, "update", "'ids':['a'],'set':{'n':1},'unset':['tags']"));
    assertEquals(Map.of("lang", "en", "n", 1L), stored().metadata());
    assertArrayEquals(VECTOR, stored().vector());
    post(404, "update", "'ids':['b'],'set':{'n':1}");
    post(400, "update", "'ids':['a'],'set':{'n':1},'unset':['n']");
  }

  @Test
  void httpRejectsNumbersThatItCannotStore() {
    for (var number : List.of("1e-400", "1e400", "0.12345678901234567890123")) {
      post(400, "documents", "'documents':[{'id':'b','metadata':{'n':%s}}]".formatted(number));
    }
    var numbers = "[9007199254740993.0,0.1,2.0,1e23,1.000000000000000056e-01]";
    post(200, "documents", "'documents':[{'id':'b','metadata':{'n':%s}}]".formatted(numbers));
    assertEquals(
        List.of(9007199254740993L, 0.1, 2.0, 1e23, 0.1), documents.get("b").orElseThrow().get("n"));
  }

  @Test
  void httpSearchCanReturnIdsOnly() {
    var reply = post(200, "search", "'vector':[1,2],'ids_only':true");
    assertContains("'id':'a'", reply);
    assertFalse(reply.contains("'metadata'"), reply);
  }

  @Test
  void vacuousFilterDoesNotDeleteEverything() {
    var empty = Filter.of(Map.of());
    for (var filter :
        List.of(
            empty,
            empty.not().not(),
            empty.and(empty),
            empty.or(Filter.eq("lang", "de")),
            Filter.eq("lang", "de").or(empty),
            Filter.notIn("lang"),
            Filter.notIn("lang", List.of()),
            Filter.in("lang").not(),
            Filter.hasAll("tags"),
            Filter.hasAll("other").not(),
            Filter.eq("lang", "de").or(Filter.notIn("lang")),
            Filter.eq("lang", "en").and(Filter.in("lang")).not(),
            Filter.of(Map.of("$and", List.of())),
            Filter.of(Map.of("$and", List.of(Map.of()))),
            Filter.of(Map.of("$or", List.of(Map.of()))),
            Filter.of(Map.of("$or", List.of())).not(),
            Filter.of(Map.of("lang", Map.of())))) {
      var rejection =
          assertThrows(
              IllegalArgumentException.class,
              () -> documents.deleteWhere(filter),
              filter::toString);
      assertContains("Filter.all()", rejection);
    }
    assertEquals(0, documents.deleteWhere(Filter.in("lang")).deleted());
    assertEquals(0, documents.deleteWhere(empty.not()).deleted());
    assertEquals(1, count());
    documents.insert(Document.of("b"));
    assertEquals(
        1, documents.deleteWhere(Filter.eq("lang", "en").and(Filter.notIn("n"))).deleted());
    assertEquals(1, documents.deleteWhere(Filter.all()).deleted());
  }

  @Test
  void serverRejectsAVacuousDeleteFilter() {
    Stream.of(
            "{'lang':{'$nin':[]}}",
            "{'$not':{'lang':{'$in':[]}}}",
            "{'tags':{'$all':[]}}",
            "{'$and':[]}",
            "{'$and':[{}]}",
            "{'$or':[{'lang':'de'},{}]}",
            "{'$not':{'$or':[]}}",
            "{'$not':{'$not':{}}}")
        .forEach(filter -> post(400, "delete", "'ids':['a'],'filter':" + filter));
    Stream.of("'filter':{}", "'filter':null", "'ids':null")
        .forEach(withoutIds -> post(400, "delete", withoutIds));
    assertContains("'deleted':0", post(200, "delete", "'ids':[],'filter':{}"));
    assertEquals(1, count());
    assertContains("'deleted':1", post(200, "delete", "'ids':['a'],'filter':{}"));
  }

  @Test
  void floatIsFoundByItsDecimalValue() {
    documents.upsert("a", VECTOR, Map.of("price", 0.1f));
    for (var filter :
        List.of(
            Filter.eq("price", 0.1), Filter.lte("price", 0.1f), Filter.of(Map.of("price", 0.1f)))) {
      assertEquals(1, documents.query(filter).documents().size(), filter::toString);
    }
    assertEquals(List.of(), documents.query(Filter.gt("price", 0.1)).documents());
  }

  @Test
  void unpairedSurrogateIsNotReplacedByAQuestionMark() {
    documents.insert(Document.of("b?"));
    var broken = "b\uD83D";
    assertThrows(IllegalArgumentException.class, () -> documents.delete(broken));
    assertThrows(IllegalArgumentException.class, () -> documents.get(broken));
    assertThrows(IllegalArgumentException.class, () -> documents.upsert(Document.of(broken)));
    assertThrows(
        IllegalArgumentException.class, () -> documents.upsert(stored().with("t", broken)));
  }

  @Test
  void emptyListsChangeNothing() {
    assertEquals(List.of(), documents.upsert(List.of()).versions());
    assertEquals(List.of(), documents.insert(List.of()).versions());
    assertEquals(0, documents.delete(List.of()).deleted());
    var name = documents.name();
    assertEquals(
        List.of(new Results.PutDocuments(List.of()), new Results.DeleteDocuments(0, 0)),
        client
            .kv()
            .transaction(Transaction.when().then(Op.upsert(name), Op.deleteDocuments(name)))
            .results());
    post(200, "documents", "'documents':[]");
    assertEquals(1, count());
  }

  @Test
  void repeatedIdIsDeletedOnce() {
    assertEquals(1, documents.delete("a", "a").deleted());
    documents.insert(Document.of("a"));
    assertContains("'deleted':1", post(200, "delete", "'ids':['a','a']"));
  }

  @Test
  void lastOfRepeatedIdsWinsAnUpsert() {
    var first = Document.of("b", new float[] {1, 0}, Map.of("lang", "de"));
    var last = Document.of("b", new float[] {0, 1}, Map.of("lang", "fr"));
    assertThrows(InvalidArgumentException.class, () -> documents.insert(List.of(first, last)));
    assertEquals(List.of(1L, 2L), documents.upsert(List.of(first, last)).versions());
    assertArrayEquals(last.vector(), documents.get("b").orElseThrow().vector());
    assertEquals(List.of(), documents.query(Filter.eq("lang", "de")).documents());
    assertEquals(2, count());
  }

  @Test
  void textIsNotStoredWithoutAVector() {
    Embedder broken = texts -> texts.stream().map(text -> new float[0]).toList();
    var texts = documents.withEmbeddings(broken, "text");
    assertThrows(IllegalStateException.class, () -> texts.insert("b", "hello", Map.of()));
    assertThrows(IllegalStateException.class, () -> texts.insertAll(Map.of("b", "hello")));
    assertEquals(Optional.empty(), documents.get("b"));
  }
}
