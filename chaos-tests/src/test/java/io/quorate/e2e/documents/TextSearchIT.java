package io.quorate.e2e.documents;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Embedder;
import io.quorate.client.Filter;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests full-text search, both before and after the index has been built. */
@Timeout(120)
class TextSearchIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("text-search").inProcess().nodes(1));

  private final ClusterNode node = SHARED.get().node(1);
  private DocumentCollection documents;

  @BeforeEach
  void selectCollection(TestInfo test) {
    documents = node.client().collection(test.getTestMethod().orElseThrow().getName());
  }

  private static List<String> ids(SearchResult found) {
    return found.hits().stream().map(hit -> hit.document().id()).toList();
  }

  private void write(String id, String text) {
    documents.upsert(Document.of(id, new float[0], Map.of("body", text)));
  }

  private void awaitIndex() {
    write("large enough for an index", "filler ".repeat(5_000));
    await().until(this::isIndexed);
  }

  /** Returns whether the collection's index has a Lucene segment. */
  private boolean isIndexed() {
    var indexes = node.group().resolve("text").toFile().listFiles();
    return Stream.ofNullable(indexes)
        .flatMap(Arrays::stream)
        .filter(index -> index.getName().contains(documents.name()))
        .flatMap(index -> Stream.ofNullable(index.list()).flatMap(Arrays::stream))
        .anyMatch(file -> file.startsWith("_"));
  }

  @Test
  void matchesIdentifiersAccentsAndPhrases() {
    documents.create(CollectionOptions.documents().withTextFields("body", "title"));
    assertEquals(1, documents.describe().orElseThrow().analyzer());
    write("map", "An object of java.util.Map has keys.");
    write("user", "Call getUserById, or don't.");
    write("cafe", "A café in Zürich; Lucene's index.");
    documents.upsert("title", new float[0], Map.of("title", "Keys and values", "body", "nothing"));
    assertEquals(List.of("map"), ids(documents.search("java.util.Map", 5)));
    assertEquals(List.of("map"), ids(documents.search("MAP", 5)));
    assertEquals(List.of("user"), ids(documents.search("getuserbyid", 5)));
    assertEquals(List.of("user"), ids(documents.search("don't", 5)));
    assertEquals(List.of("cafe"), ids(documents.search("cafe lucene", 5)));
    assertEquals(List.of("title", "map"), ids(documents.search("keys values", 5)));
    assertEquals(
        List.of("map"),
        ids(documents.search("keys", SearchOptions.nearest(5).withTextFields("body"))));
    assertEquals(
        List.of("title"),
        ids(documents.search("keys values", SearchOptions.nearest(5).withAllTerms())));
    assertEquals(List.of("title"), ids(documents.search("\"keys and values\"", 5)));
    assertEquals(List.of(), ids(documents.search("\"values and keys\"", 5)));
    var hit = documents.search("object keys", 1).hits().get(0);
    assertEquals(
        "An [object] of java.util.Map has [keys].", hit.highlights().get(0).format("[", "]"));
  }

  /**
   * Verifies the procedure in docs/guides/documents.md for changing a collection's text analyzer,
   * which is to copy its documents into a new collection.
   */
  @Test
  void collectionCanBeCopiedAndSearched() {
    var source = documents;
    source.create(CollectionOptions.vectors(2, DistanceMetric.COSINE).withTextFields("body"));
    source.upsert("a", new float[] {1, 0}, Map.of("body", "ёлка"));
    var target = node.client().collection("pages-v2");
    target.create(source.describe().orElseThrow().options());
    var page = "";
    do {
      var found = source.query(DocumentQuery.where(Filter.all()).withVectors().after(page));
      found.documents().forEach(target::upsert);
      page = found.next().orElse("");
    } while (!page.isEmpty());
    assertEquals(List.of("a"), ids(target.search("елка", 5)));
    assertEquals(2, target.get("a").orElseThrow().vector().length);
  }

  @Test
  void aLanguageEnablesStemmingAndStopWords() {
    var neutral = CollectionOptions.documents().withTextFields("body");
    var english = neutral.withLanguage("english");
    assertEquals(english, documents.create(english).options());
    assertEquals(english, documents.createIfAbsent(english).options());
    assertThrows(PreconditionFailedException.class, () -> documents.createIfAbsent(neutral));
    write("node", "The node elected a leader.");
    write("hamlet", "To be, or not to be, that is the question.");
    Runnable check =
        () -> {
          var found =
              documents.search("the elections of nodes", SearchOptions.nearest(5).withAllTerms());
          assertEquals(
              "The [node] [elected] a leader.",
              found.hits().get(0).highlights().get(0).format("[", "]"));
          assertEquals(List.of("node"), ids(documents.search("the nodes", 5)));
          assertEquals(List.of("node"), ids(documents.search("\"elects a leader\"", 5)));
          assertEquals(List.of(), ids(documents.search("\"elects no leader\"", 5)));
          assertEquals(List.of("hamlet"), ids(documents.search("to be or not to be", 5)));
        };
    check.run();
    awaitIndex();
    check.run();
  }

  @Test
  void rejectsAnInvalidLanguage() {
    var withoutText = CollectionOptions.documents().withLanguage("english");
    assertThrows(InvalidArgumentException.class, () -> documents.create(withoutText));
    var unknown = withoutText.withTextFields("body").withLanguage("en");
    var failure = assertThrows(InvalidArgumentException.class, () -> documents.create(unknown));
    assertTrue(failure.toString().contains("dutch, english, estonian"), failure.toString());
  }

  @Test
  void rejectsInvalidTextQueries() {
    documents.create(CollectionOptions.documents().withTextFields("body"));
    var plain = node.client().collection("plain");
    plain.create(CollectionOptions.documents());
    assertThrows(InvalidArgumentException.class, () -> plain.search("word", 1));
    assertThrows(InvalidArgumentException.class, () -> documents.search("...", 1));
    assertThrows(InvalidArgumentException.class, () -> documents.search("word ".repeat(5000), 1));
    assertThrows(
        InvalidArgumentException.class,
        () -> documents.search("word", SearchOptions.nearest(1).withTextFields("title")));
    assertThrows(InvalidArgumentException.class, () -> documents.search("x ".repeat(2000), 1));
  }

  @Test
  void longRepetitiveQueriesCompleteQuickly() {
    documents.create(CollectionOptions.documents().withTextFields("body", "title"));
    write("a", "aB ".repeat(30));
    write("b", "漢字".repeat(1_000) + "iPhone");
    assertEquals(List.of("a"), ids(documents.search("\"" + "aB ".repeat(30) + "\"", 5)));
    assertEquals(List.of("b"), ids(documents.search("漢字".repeat(1_000) + "iPhone", 5)));
    assertEquals(List.of("a"), ids(documents.search("aB.".repeat(1_300), 5)));
  }

  /**
   * Verifies that a field is reindexed when the list ["New", "York"] is replaced by the string
   * "New, York". Both values look the same when printed, but a phrase query matches only the
   * string.
   */
  @Test
  void reindexesAListThatIsReplacedByAString() {
    documents.create(CollectionOptions.documents().withTextFields("body"));
    documents.upsert("a", new float[0], Map.of("body", List.of("New", "York")));
    awaitIndex();
    assertEquals(List.of(), ids(documents.search("\"new york\"", 5)));
    write("a", "New, York");
    await()
        .during(Duration.ofSeconds(3))
        .until(() -> ids(documents.search("\"new york\"", 5)).equals(List.of("a")));
  }

  /**
   * Verifies that search still works after the last document that has a given field is deleted.
   * Lucene keeps listing such a field until the index segment is merged.
   */
  @Test
  void searchToleratesAFieldThatNoDocumentHasAnymore() {
    documents.create(CollectionOptions.documents().withTextFields("body", "title"));
    documents.upsert("a", new float[0], Map.of("title", "word", "body", "text"));
    awaitIndex();
    write("a", "text");
    assertEquals(List.of(), ids(documents.search("word", 5)));
    assertEquals(List.of("a"), ids(documents.search("word text", 5)));
  }

  /**
   * Relevance scores must be computed from the documents that exist at the time of the search, even
   * if the full-text index has not caught up with recent writes.
   */
  @Test
  void searchResultsMatchABruteForceModel() {
    var random = TestSeed.random("text-search");
    documents.create(CollectionOptions.documents().withTextFields("body"));
    var model = new TreeMap<String, List<String>>();
    for (var round = 0; round < 80; round++) {
      var batch = new ArrayList<Document>();
      for (var i = 0; i < 20; i++) {
        var id = "d" + random.nextInt(1_000);
        var words = new ArrayList<String>();
        for (var n = random.nextInt(1, 20); n > 0; n--) {
          words.add("w" + (int) Math.pow(40, random.nextDouble()));
        }
        if (batch.stream().noneMatch(each -> each.id().equals(id))) {
          batch.add(
              Document.of(
                  id, new float[0], Map.of("body", String.join(" ", words), "n", words.size())));
          model.put(id, words);
        }
      }
      documents.upsert(batch);
      var deletedId = "d" + random.nextInt(1_000);
      documents.delete(deletedId);
      model.remove(deletedId);
      if (round == 50) {
        SHARED.get().stop("n1");
        SHARED.get().start("n1");
        documents = node.client().collection(documents.name());
      }
      var query = List.of("w" + random.nextInt(1, 40), "w" + random.nextInt(1, 40), "w3");
      var minLength = random.nextBoolean() ? 0 : 10;
      var found =
          documents.search(
              String.join(" ", query),
              SearchOptions.nearest(10).where(Filter.of(Map.of("n", Map.of("$gte", minLength)))));
      assertFound(model, query, minLength, found, "round " + round);
    }
  }

  private static void assertFound(
      Map<String, List<String>> model,
      List<String> query,
      int minLength,
      SearchResult found,
      String context) {
    var words = model.values().stream().mapToInt(List::size).sum();
    var average = words / (double) model.size();
    var scores = new TreeMap<String, Double>();
    for (var word : query) {
      var documentFrequency = model.values().stream().filter(each -> each.contains(word)).count();
      var idf = Math.log(1 + (model.size() - documentFrequency + 0.5) / (documentFrequency + 0.5));
      model.forEach((id, text) -> {
        var termFrequency = text.stream().filter(word::equals).count();
        if (termFrequency > 0 && text.size() >= minLength) {
          var norm = 1.2 * (0.25 + 0.75 * text.size() / average);
          scores.merge(id, idf * termFrequency / (termFrequency + norm), Double::sum);
        }
      });
    }
    var best =
        scores.entrySet().stream()
            .sorted(Map.Entry.<String, Double>comparingByValue(Comparator.reverseOrder()))
            .limit(10)
            .toList();
    assertEquals(best.size(), found.hits().size(), context);
    for (var i = 0; i < best.size(); i++) {
      var hit = found.hits().get(i);
      assertEquals(best.get(i).getValue(), hit.score(), 1e-4, context);
      assertEquals(scores.getOrDefault(hit.document().id(), 0.0), hit.score(), 1e-4, context);
    }
  }

  @Test
  void hybridSearchFusesTextAndVectorRanks() {
    documents.create(CollectionOptions.vectors(2, DistanceMetric.COSINE).withTextFields("body"));
    documents.insert("both", new float[] {1, 0.1f}, Map.of("body", "quick fox"));
    documents.insert("near", new float[] {1, 0}, Map.of("body", "slow snail"));
    documents.insert("words", new float[0], Map.of("body", "quick quick fox fox"));
    var query = new float[] {1, 0};
    var all = SearchOptions.nearest(3);
    assertEquals("both", ids(documents.search(query, "quick fox", all)).get(0));
    assertEquals("near", ids(documents.search(query, "fox", all.withTextWeight(0.01))).get(0));
    assertEquals("words", ids(documents.search(query, "fox", all.withTextWeight(100))).get(0));
  }

  @Test
  void offsetAndMinimumScoreSelectFromOneRanking() {
    documents.create(CollectionOptions.vectors(1, DistanceMetric.DOT).withTextFields("body"));
    var batch = new ArrayList<Document>();
    for (var n = 0; n < 300; n++) {
      var body = "fox " + "filler ".repeat(n * 7 % 23);
      batch.add(Document.of("d" + n, new float[] {n % 140 - 70}, Map.of("body", body)));
    }
    documents.upsert(batch);
    var query = new float[] {1};
    assertOneRanking(options -> documents.search(query, options));
    assertOneRanking(options -> documents.search("fox", options));
    for (var weight : new double[] {0.1, 1, 10}) {
      assertOneRanking(options -> documents.search(query, "fox", options.withTextWeight(weight)));
    }
  }

  private static void assertOneRanking(Function<SearchOptions, SearchResult> search) {
    var all = search.apply(SearchOptions.nearest(1000).withIdsOnly()).hits();
    assertEquals(300, all.size());
    var page = SearchOptions.nearest(60).withIdsOnly();
    for (var offset = 0; offset < 300; offset += 60) {
      assertEquals(all.subList(offset, offset + 60), search.apply(page.withOffset(offset)).hits());
    }
    assertEquals(List.of(), search.apply(page.withOffset(940)).hits());
    for (var minimum : new double[] {0, all.get(160).score()}) {
      assertEquals(
          all.subList(120, 180).stream().filter(hit -> hit.score() >= minimum).toList(),
          search.apply(page.withMinScore(minimum).withOffset(120)).hits());
    }
  }

  @Test
  void embedderFindsSimilarTexts() {
    documents.create(CollectionOptions.vectors(256, DistanceMetric.COSINE).withTextFields("text"));
    var texts = documents.withEmbeddings(Embedder.hashing(256), "text");
    var leader = texts.insert("Elections of a new leader");
    texts.insert("Snapshots and their sizes");
    assertEquals(leader, ids(texts.search("electing leaders", 1)).get(0));
    assertEquals(leader, ids(texts.hybridSearch("leader", SearchOptions.nearest(1))).get(0));
    assertTrue(Arrays.equals(Embedder.hashing(9).embed("a"), Embedder.hashing(9).embed("A")));
  }
}
