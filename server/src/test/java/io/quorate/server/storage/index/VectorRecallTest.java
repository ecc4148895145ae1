package io.quorate.server.storage.index;

import static io.quorate.server.storage.index.IndexedVectorsTest.apply;
import static io.quorate.server.storage.index.IndexedVectorsTest.prepare;
import static io.quorate.server.storage.index.IndexedVectorsTest.searchIndex;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.document.DistinctVectors;
import io.quorate.document.IndexedContent;
import io.quorate.document.SearchIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchMethod;
import io.quorate.proto.v1.Value;
import io.quorate.proto.v1.Values;
import io.quorate.server.TestOperations;
import io.quorate.store.StoreOptions;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the vector index with the exact search on every {@link DataShape}, with every metric,
 * below and above the quantization threshold, and with filters that exclude the query's
 * neighborhood.
 */
@Tag("integration")
class VectorRecallTest {
  private static final String NAME = "shape";
  private static final long SEED = TestSeed.value();
  private static final int K = 10;
  private static final double MIN_RECALL = 0.95;

  /** The number of candidates with which even {@link DataShape#NOISE} must reach the minimum. */
  private static final int MANY_CANDIDATES = 5_000;

  /** The documents that a query's filter excludes. */
  private enum Excluded {
    NONE,
    NEAREST_100,
    OWN_GROUP
  }

  /** A request, and the score of the last hit of its exact search. */
  private record Query(SearchDocuments request, double minScore) {}

  @TempDir Path directory;

  private final List<String> failures = new ArrayList<>();

  static Stream<Arguments> shapesAndMetrics() {
    return Stream.of(DataShape.values())
        .flatMap(shape ->
            Stream.of(DistanceMetric.COSINE, DistanceMetric.DOT, DistanceMetric.EUCLIDEAN)
                .map(metric -> Arguments.of(shape, metric)));
  }

  /**
   * Indexes a small collection twice, the second time with a threshold that it exceeds. Each shape
   * has one or two metrics here, and all of them in the test at full size.
   */
  @ParameterizedTest
  @CsvSource({
    "EMBEDDINGS, DOT",
    "DISTANT_GROUPS, EUCLIDEAN",
    "UNEVEN_LENGTHS, DOT",
    "CLUSTERS, COSINE",
    "LARGE_OFFSET, COSINE",
    "LARGE_OFFSET, DOT",
    "NEAR_DUPLICATES, COSINE",
    "DOMINANT_DIMENSION, EUCLIDEAN",
    "SPARSE_COUNTS, DOT",
    "MIXED_SCALES, DOT",
    "MIXED_SCALES, EUCLIDEAN",
    "NOISE, COSINE"
  })
  void findsTheNearestNeighbors(DataShape shape, DistanceMetric metric) throws IOException {
    measure(shape, metric, 2_500, 64, 30, WideVectors.MIN_QUANTIZED_BYTES, 0);
    assertEquals(List.of(), failures, "-Dquorate.seed=" + SEED);
  }

  @ParameterizedTest
  @MethodSource("shapesAndMetrics")
  @Tag("soak")
  void findsTheNearestNeighborsAtFullSize(DataShape shape, DistanceMetric metric)
      throws IOException {
    measure(shape, metric, 8_000, 48, 100, WideVectors.MIN_QUANTIZED_BYTES);
    measure(shape, metric, 23_000, 384, 50, WideVectors.MIN_QUANTIZED_BYTES);
    assertEquals(List.of(), failures, "-Dquorate.seed=" + SEED);
  }

  private void measure(
      DataShape shape,
      DistanceMetric metric,
      int documents,
      int dimension,
      int queryCount,
      long... thresholds)
      throws IOException {
    var source = shape.source(new DataShape.Space(new Random(SEED), dimension));
    var root = directory.resolve(Integer.toString(documents));
    try (var engine = Engine.open(root.resolve("state"), StoreOptions.SMALL)) {
      var options = Collection.newBuilder().setName(NAME).setDimension(dimension).setMetric(metric);
      apply(engine, TestOperations.createCollection(options.build()));
      load(engine, source, documents);
      try (var view = engine.view()) {
        var queries = queries(view, source, queryCount);
        for (long threshold : thresholds) {
          var vectors =
              (DistinctVectors) view.read(data -> IndexedContent.of(data, NAME)).getFirst();
          var files = root.resolve("index-" + threshold);
          IndexedVectorsTest.buildInOneMerge(vectors, view, files, threshold);
          try (var index = new VectorIndex(vectors, files, threshold)) {
            prepare(index, view);
            var side = 4L * documents * dimension < threshold ? "below" : "above";
            var name = "%s %s %dx%d %s".formatted(shape, metric, documents, dimension, side);
            queries.forEach(
                (excluded, list) -> check(name, shape, excluded, list, view, searchIndex(index)));
          }
        }
      }
    }
  }

  private static void load(Engine engine, DataShape.Source source, int count) {
    for (var first = 0; first < count; first += 250) {
      var batch = new ArrayList<Document>();
      for (var n = first; n < first + 250; n++) {
        var point = source.documents().get();
        var metadata =
            field("n", integer(n)).toBuilder().mergeFrom(field("group", integer(point.group())));
        batch.add(
            Document.newBuilder()
                .setId(Integer.toString(n))
                .addAllVector(point.floats())
                .setMetadata(metadata)
                .build());
      }
      apply(engine, TestOperations.putDocuments(NAME, batch, TestOperations.NONE));
    }
  }

  private static Map<Excluded, List<Query>> queries(
      StateView view, DataShape.Source source, int count) {
    var queries = new EnumMap<Excluded, List<Query>>(Excluded.class);
    for (var i = 0; i < count; i++) {
      var point = source.queries().get();
      var request =
          SearchDocuments.newBuilder()
              .setCollection(NAME)
              .addAllVector(point.floats())
              .setLimit(K)
              .setIdsOnly(true)
              .setExplain(true)
              .build();
      var nearest = exactHits(view, request.toBuilder().setLimit(100 + K));
      var numbers =
          nearest.stream().limit(100).map(hit -> Integer.parseInt(hit.getDocument().getId()));
      var found = new EnumMap<Excluded, Query>(Excluded.class);
      found.put(Excluded.NONE, new Query(request, nearest.get(K - 1).getScore()));
      found.put(
          Excluded.NEAREST_100,
          new Query(without(request, "n", numbers), nearest.getLast().getScore()));
      if (point.group() >= 0) {
        var others = without(request, "group", Stream.of(point.group()));
        found.put(
            Excluded.OWN_GROUP,
            new Query(others, exactHits(view, others.toBuilder()).getLast().getScore()));
      }
      found.forEach(
          (key, query) -> queries.computeIfAbsent(key, _ -> new ArrayList<>()).add(query));
    }
    return queries;
  }

  private static List<Hit> exactHits(StateView view, SearchDocuments.Builder request) {
    return view.search(request.setExact(true).build(), SearchIndex.NONE, () -> {}).getHitsList();
  }

  private void check(
      String name,
      DataShape shape,
      Excluded excluded,
      List<Query> queries,
      StateView view,
      SearchIndex index) {
    var result = Result.of(queries, 0, view, index);
    var line = "%s, excluding %s: %s".formatted(name, excluded, result);
    if (shape == DataShape.NOISE && result.recall() < MIN_RECALL) {
      result = Result.of(queries, MANY_CANDIDATES, view, index);
      line += "; with %d candidates: %s".formatted(MANY_CANDIDATES, result);
    }
    System.out.println(line);
    // An exact scan is the right plan only if the filter excludes much of the collection.
    boolean scanned = result.methods().containsKey(SearchMethod.SEARCH_METHOD_EXACT_SCAN);
    if (result.recall() < MIN_RECALL || (scanned && excluded != Excluded.OWN_GROUP)) {
      failures.add(line);
    }
  }

  /** The mean recall and number of comparisons, and how many searches used each method. */
  private record Result(double recall, long comparisons, Map<SearchMethod, Integer> methods) {
    static Result of(List<Query> queries, int candidates, StateView view, SearchIndex index) {
      long matches = 0;
      long comparisons = 0;
      var methods = new EnumMap<SearchMethod, Integer>(SearchMethod.class);
      for (var query : queries) {
        var request = query.request().toBuilder().setCandidates(candidates).build();
        var found = view.search(request, index, () -> {});
        matches +=
            found.getHitsList().stream().filter(hit -> hit.getScore() >= query.minScore()).count();
        comparisons += found.getExplanation().getVectorsCompared();
        methods.merge(found.getExplanation().getMethod(), 1, Integer::sum);
      }
      return new Result(
          (double) matches / (K * queries.size()), comparisons / queries.size(), methods);
    }

    @Override
    public String toString() {
      return "recall %.3f, %d comparisons, %s"
          .formatted(recall, comparisons, methods)
          .replace("SEARCH_METHOD_", "");
    }
  }

  private static SearchDocuments without(
      SearchDocuments request, String name, Stream<Integer> values) {
    var list = Values.newBuilder().addAllValues(values.map(VectorRecallTest::integer).toList());
    var condition = field("$nin", Value.newBuilder().setList(list).build());
    var filter = field(name, Value.newBuilder().setObject(condition).build());
    return request.toBuilder().setFilter(filter).build();
  }

  private static Fields field(String name, Value value) {
    return Fields.newBuilder().addFields(Field.newBuilder().setName(name).setValue(value)).build();
  }

  private static Value integer(int value) {
    return Value.newBuilder().setInteger(value).build();
  }
}
