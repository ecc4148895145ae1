package io.quorate.e2e.documents;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.cli.ExitCode;
import io.quorate.cli.Main;
import io.quorate.cli.Terminal;
import io.quorate.client.CollectionChanges;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.Quantization;
import io.quorate.client.SearchExplanation;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests search in collections that are large enough for the node to build a vector index. */
@Timeout(900)
class VectorIndexIT {
  private static final int DIMENSION = 16;
  private static final int DOCUMENTS = 2_500;

  /** Indexing runs at the lowest CPU priority, so it is very slow while other tests are running. */
  private static final Duration INDEX_TIMEOUT = Duration.ofMinutes(5);

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("vector-index").inProcess().nodes(1));

  private final Random random = new Random(7);
  private final ClusterNode node = SHARED.get().node(1);
  private DocumentCollection documents = node.client().collection("documents");

  @AfterEach
  void dropCollection() {
    documents.drop();
  }

  private float[] randomVector() {
    var vector = new float[DIMENSION];
    for (var i = 0; i < DIMENSION; i++) {
      vector[i] = (float) random.nextGaussian();
    }
    return vector;
  }

  /**
   * Creates the collection and fills it with random documents. The field "n" holds each document's
   * number.
   */
  private void fill(DistanceMetric metric) {
    fill(metric, _ -> randomVector());
  }

  private void fill(DistanceMetric metric, IntFunction<float[]> vectors) {
    documents.create(CollectionOptions.vectors(DIMENSION, metric));
    for (var from = 0; from < DOCUMENTS; from += 500) {
      var batch = new ArrayList<Document>();
      for (var i = from; i < from + 500; i++) {
        batch.add(Document.of("d" + i, vectors.apply(i), metadata(i)));
      }
      documents.insert(batch);
    }
    awaitIndex();
  }

  private static Map<String, Object> metadata(int number) {
    return number % 3 == 0
        ? Map.of("n", number, "colour", "c" + number % 7, "tags", tags(number))
        : Map.of("n", number, "colour", "c" + number % 7);
  }

  private static List<Integer> tags(int number) {
    return List.of(number % 2, number % 5);
  }

  /**
   * Waits until the vector index has caught up with all writes. This method must not use the test's
   * random generator, or the later query vectors would depend on how long the wait took.
   */
  private void awaitIndex() {
    var any = new float[DIMENSION];
    any[0] = 1;
    // Until the index is built, each search scans the collection and competes with the indexing.
    await()
        .atMost(INDEX_TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .until(() -> !documents.search(any, 10).exact() && isIndexed());
  }

  private boolean isIndexed() {
    var collection = documents.describe().orElseThrow();
    var index = collection.indexing().getFirst();
    return index.documents() == collection.documents() && index.remaining().isZero();
  }

  private static List<String> ids(SearchResult found) {
    return found.hits().stream().map(hit -> hit.document().id()).toList();
  }

  private List<String> exact(float[] vector, int k, Filter filter) {
    var found = documents.search(vector, SearchOptions.nearest(k).where(filter).withExactSearch());
    assertTrue(found.exact());
    return ids(found);
  }

  /**
   * Returns the fraction of the exact ten nearest neighbors that approximate search finds, averaged
   * over the given number of random queries.
   */
  private double recall(int queries, Filter filter) {
    var found = 0;
    for (var i = 0; i < queries; i++) {
      var vector = randomVector();
      var near = ids(documents.search(vector, 10, filter));
      var nearest = exact(vector, 10, filter);
      assertEquals(nearest.size(), near.size());
      found += near.size();
      var missed = new HashSet<>(nearest);
      near.forEach(missed::remove);
      found -= missed.size();
    }
    return found / (10.0 * queries);
  }

  @Test
  void findsNearestNeighborsAndReflectsRecentWrites() {
    fill(DistanceMetric.COSINE);
    assertTrue(recall(50, Filter.all()) > 0.97);
    var vector = randomVector();
    for (var i = 0; i < 300; i++) {
      var nearest = ids(documents.search(vector, 3));
      assertEquals(3, nearest.size());
      assertFalse(nearest.contains("new" + (i - 1)), "search returned a deleted document");
      documents.upsert("new" + i, vector, Map.of());
      assertEquals("new" + i, ids(documents.search(vector, 3)).getFirst());
      documents.delete("new" + i, nearest.getFirst());
    }
    assertEquals(exact(vector, 3, Filter.all()), ids(documents.search(vector, 3)));
  }

  @Test
  void moreCandidatesCompareMoreVectors() {
    fill(DistanceMetric.COSINE);
    var vector = randomVector();
    var options = SearchOptions.nearest(10).withExplanation();
    documents.alter(CollectionChanges.NONE.withCandidates(10));
    var few = documents.search(vector, options).explanation().orElseThrow();
    var result = documents.search(vector, options.withCandidates(1_000));
    var many = result.explanation().orElseThrow();
    assertEquals(SearchExplanation.Method.GRAPH, many.method());
    assertEquals(List.of(10, 1_000), List.of(few.candidates(), many.candidates()));
    assertTrue(many.vectorsCompared() > 2 * few.vectorsCompared(), few + ", " + many);
    assertEquals(exact(vector, 10, Filter.all()), ids(result));
  }

  @Test
  void createIfAbsentComparesOnlyTheRequestedSearchSettings() {
    var options = CollectionOptions.vectors(DIMENSION, DistanceMetric.COSINE);
    var created = documents.create(options.withCandidates(50));
    assertEquals(created, documents.createIfAbsent(options));
    for (var other :
        List.of(options.withCandidates(51), options.withQuantization(Quantization.OFF))) {
      assertThrows(PreconditionFailedException.class, () -> documents.createIfAbsent(other));
    }
  }

  @Test
  void explainsTextAndHybridSearches() {
    documents.create(
        CollectionOptions.vectors(DIMENSION, DistanceMetric.COSINE).withTextFields("text"));
    documents.insert("d", randomVector(), Map.of("text", "word"));
    var options = SearchOptions.nearest(10).withExplanation();
    assertEquals(
        SearchExplanation.Method.TEXT,
        documents.search("word", options).explanation().orElseThrow().method());
    var hybrid = documents.search(randomVector(), "word", options).explanation().orElseThrow();
    assertEquals(SearchExplanation.Method.EXACT_SCAN, hybrid.method());
    assertTrue(hybrid.reason().contains("fused"), hybrid.reason());
  }

  /**
   * Verifies that every document is reachable in the vector index. A tight cluster of vectors far
   * from all others could end up with no incoming edges in the index's graph.
   */
  @Test
  void eachDocumentIsFoundByItsOwnVector() {
    fill(DistanceMetric.EUCLIDEAN);
    for (var i = 0; i < 5; i++) {
      var far = randomVector();
      for (var j = 0; j < DIMENSION; j++) {
        far[j] = 50 + far[j] / 100;
      }
      documents.insert("far" + i, far, Map.of());
    }
    for (var page = documents.query(DocumentQuery.where(Filter.all()).withLimit(500).withVectors());
        ; ) {
      for (var document : page.documents()) {
        assertEquals(List.of(document.id()), ids(documents.search(document.vector(), 1)));
      }
      if (page.next().isEmpty()) {
        break;
      }
      page =
          documents.query(
              DocumentQuery.where(Filter.all())
                  .withLimit(500)
                  .withVectors()
                  .after(page.next().get()));
    }
  }

  @Test
  void recallIsHighAtEveryFilterSelectivity() {
    fill(DistanceMetric.EUCLIDEAN);
    for (var matching : new int[] {1, 25, 250, 1_250, 2_475}) {
      assertTrue(
          recall(20, Filter.lt("n", matching)) * 10 >= Math.min(matching, 10) * 0.95,
          "recall is too low with " + matching + " matching documents");
    }
  }

  /** A filter, with the equivalent Java predicate on the document's number. */
  private record Condition(Filter filter, IntPredicate test) {}

  private Condition condition() {
    var n = random.nextInt(DOCUMENTS);
    var color = random.nextInt(7);
    return switch (random.nextInt(7)) {
      case 0 -> new Condition(Filter.lt("n", n), i -> i < n);
      case 1 -> new Condition(Filter.gte("n", n), i -> i >= n);
      case 2 -> new Condition(Filter.eq("colour", "c" + color), i -> i % 7 == color);
      case 3 -> new Condition(Filter.ne("colour", "c" + color), i -> i % 7 != color);
      case 4 ->
          new Condition(Filter.in("colour", "c0", "c" + color), i -> i % 7 == 0 || i % 7 == color);
      case 5 -> new Condition(Filter.exists("tags"), i -> i % 3 == 0);
      default ->
          new Condition(
              Filter.hasAll("tags", 1, color),
              i -> i % 3 == 0 && Stream.of(1, color).allMatch(tags(i)::contains));
    };
  }

  private Condition join(Condition one, Condition other) {
    return switch (random.nextInt(4)) {
      case 0 -> new Condition(one.filter.or(other.filter), one.test.or(other.test));
      case 1 ->
          new Condition(one.filter.and(other.filter.not()), one.test.and(other.test.negate()));
      default -> new Condition(one.filter.and(other.filter), one.test.and(other.test));
    };
  }

  private static double squaredDistance(float[] one, float[] other) {
    var sum = 0.0;
    for (var i = 0; i < DIMENSION; i++) {
      sum += (one[i] - other[i]) * (one[i] - other[i]);
    }
    return sum;
  }

  @Test
  void compoundFiltersMatchAReferenceEvaluator() {
    var all = Stream.generate(this::randomVector).limit(DOCUMENTS).toList();
    fill(DistanceMetric.EUCLIDEAN, all::get);
    var found = 0;
    var wanted = 0;
    for (var i = 0; i < 300; i++) {
      var condition =
          Stream.generate(this::condition).limit(1 + i % 5).reduce(this::join).orElseThrow();
      var vector = randomVector();
      var distances = all.stream().mapToDouble(each -> squaredDistance(vector, each)).toArray();
      var matching =
          IntStream.range(0, DOCUMENTS)
              .filter(condition.test)
              .boxed()
              .sorted(Comparator.comparingDouble(n -> distances[n]))
              .map(n -> "d" + n)
              .toList();
      var near = ids(documents.search(vector, 10, condition.filter));
      assertEquals(Math.min(10, matching.size()), near.size(), condition.filter::toString);
      assertTrue(matching.containsAll(near), condition.filter::toString);
      found += (int) matching.stream().limit(10).filter(near::contains).count();
      wanted += near.size();
    }
    assertTrue(found >= 0.95 * wanted, found + " of " + wanted);
  }

  @Test
  void theRecallCommandComparesNumbersOfCandidates() {
    fill(DistanceMetric.EUCLIDEAN);
    var out = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new PrintStream(out, true, UTF_8),
            System.err,
            Map.of("QUORATE_ENDPOINTS", node.address()),
            false);

    var command = "collection recall documents --samples 30 --candidates 1000,1,2";
    assertEquals(ExitCode.OK, Main.run(terminal, command.split(" ", -1)));

    assertLinesMatch(
        List.of(
            "documents on n1: 2,500 documents, 30 stored vectors as queries",
            "CANDIDATES +RECALL@10 +P50 +P95 +COMPARED +METHOD",
            "11 +0[.].* graph",
            "\\d+ \\(default\\) .* graph",
            "1000 +1.000 .* graph",
            "exact +1.000 .* 2,500 +exact scan",
            "Stored vectors overestimate recall.*",
            "The default reaches a recall of 0.95; no change is needed."),
        out.toString(UTF_8).lines().toList());
  }

  /**
   * Verifies that cosine search ignores vector length. An index that wrongly assumed unit-length
   * vectors would favor longer vectors.
   */
  @Test
  void cosineSearchIgnoresVectorLength() {
    fill(
        DistanceMetric.COSINE,
        i -> {
          var vector = randomVector();
          for (var j = 0; j < DIMENSION; j++) {
            vector[j] *= 1 + i % 10;
          }
          return vector;
        });
    assertTrue(recall(50, Filter.all()) > 0.97);
  }

  @Test
  void deletedNeighborsDoNotReduceHits() {
    fill(DistanceMetric.COSINE);
    var vector = randomVector();
    var nearest = exact(vector, 90, Filter.all());
    documents.delete(nearest.subList(0, 87));
    assertEquals(nearest.subList(87, 90), ids(documents.search(vector, 3)));
    awaitIndex();
    assertEquals(
        nearest.subList(87, 90),
        ids(documents.search(vector, 3)),
        "wrong hits after the deletes were indexed");
  }

  @ParameterizedTest
  @ValueSource(ints = {250, DOCUMENTS / 2})
  void findsEachDistinctVectorAmongManyDuplicates(int duplicates) {
    var common = randomVector();
    var all = Stream.generate(this::randomVector).limit(DOCUMENTS).toList();
    fill(DistanceMetric.COSINE, i -> i < duplicates ? common : all.get(i));
    for (var i = duplicates; i < all.size(); i++) {
      assertEquals(List.of("d" + i), ids(documents.search(all.get(i), 1)));
    }
  }

  /**
   * Verifies that many duplicate vectors do not reduce recall. In an HNSW graph, duplicates can
   * make all other vectors unreachable.
   */
  @Test
  void duplicateVectorsDoNotReduceRecall() {
    fill(DistanceMetric.DOT);
    var common = randomVector();
    for (var from = 0; from < 2_500; from += 500) {
      var copies = new ArrayList<Document>();
      for (var i = from; i < from + 500; i++) {
        copies.add(Document.of("copy" + i).withVector(common));
      }
      documents.insert(copies);
    }
    awaitIndex();
    assertTrue(recall(50, Filter.all()) > 0.97);
    var copies = ids(documents.search(common, 1000));
    assertEquals(1000, copies.size());
  }

  @Test
  void indexSurvivesARestartAndIsRebuiltWhenCorrupted() throws IOException {
    fill(DistanceMetric.COSINE);
    SHARED.get().stop("n1");
    SHARED.get().start("n1");
    documents = node.client().collection("documents");
    awaitIndex();
    assertTrue(recall(50, Filter.all()) > 0.97);
    SHARED.get().stop("n1");
    try (var files = Files.walk(node.data())) {
      for (var file : files.filter(path -> path.toString().endsWith(".cfs")).toList()) {
        Files.write(file, new byte[100]);
      }
    }
    SHARED.get().start("n1");
    documents = node.client().collection("documents");
    assertEquals(10, documents.search(randomVector(), 10).hits().size());
    awaitIndex();
    assertTrue(recall(50, Filter.all()) > 0.97);
  }
}
