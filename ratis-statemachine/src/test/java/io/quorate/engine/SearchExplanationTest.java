package io.quorate.engine;

import static io.quorate.TestMetadata.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.command.InvalidCommandException;
import io.quorate.document.DistinctVectors;
import io.quorate.document.IndexedContent;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.QuantizationUse;
import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Quantization;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchExplanation;
import io.quorate.proto.v1.SearchMethod;
import io.quorate.proto.v1.SearchResult;
import io.quorate.store.Hash128;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how a vector search chooses its method and its candidates, and how it reports them. */
class SearchExplanationTest extends EngineFixture {
  private static final int GRAPH_COMPARISONS = 77;

  private final FakeIndex index = new FakeIndex();
  private final SearchDocuments.Builder request =
      SearchDocuments.newBuilder().setCollection("c").addVector(0).setLimit(10).setExplain(true);

  /** Creates a collection whose documents have their number in "n", and in the indexed "id". */
  private void create(int documents) {
    var collection =
        Collection.newBuilder()
            .setName("c")
            .setDimension(1)
            .setMetric(DistanceMetric.EUCLIDEAN)
            .addIndexes("id");
    driver.run(TestOperations.createCollection(collection.build()));
    for (int from = 0; from < documents; from += 100) {
      var batch = IntStream.range(from, from + 100).mapToObj(SearchExplanationTest::document);
      driver.run(TestOperations.putDocuments("c", batch.toList(), TestOperations.NONE));
    }
  }

  private static Document document(int n) {
    var metadata = fields(Map.of("n", n, "id", n));
    return Document.newBuilder().setId("d" + n).addVector(n).setMetadata(metadata).build();
  }

  private OperationResult alter(AlterCollection.Builder alter) {
    return driver.run(TestOperations.of(it -> it.setAlterCollection(alter.setName("c"))));
  }

  private SearchResult search(SearchIndex indexes) {
    try (StateView view = driver.engine.view()) {
      return view.search(request.build(), indexes, () -> {});
    }
  }

  private void assertExplains(
      SearchIndex indexes, SearchMethod method, String reason, long vectorsCompared) {
    SearchResult result = search(indexes);
    SearchExplanation explanation = result.getExplanation();
    assertEquals(method, explanation.getMethod());
    assertTrue(explanation.getReason().contains(reason), explanation.getReason());
    assertEquals(vectorsCompared, explanation.getVectorsCompared());
    assertEquals(index.candidates, explanation.getCandidates());
    assertEquals(method == SearchMethod.SEARCH_METHOD_EXACT_SCAN, result.getExact());
  }

  private void assertScans(SearchIndex indexes, String reason, long vectorsCompared) {
    assertExplains(indexes, SearchMethod.SEARCH_METHOD_EXACT_SCAN, reason, vectorsCompared);
  }

  @Test
  void explainsWhyNoGraphWasSearched() {
    create(100);
    assertScans(SearchIndex.NONE, "fewer than 2,000 documents", 100);
    request.setExact(true);
    assertScans(index, "asked for an exact search", 100);
    request.setExact(false).setFilter(fields(Map.of("id", 5)));
    assertScans(index, "field index", 1);
    request.setExplain(false);
    assertFalse(search(index).hasExplanation());
  }

  @Test
  void explainsAGraphSearchAndEachFallback() {
    create(2_000);
    assertScans(SearchIndex.NONE, "still being built", 2_000);
    assertExplains(index, SearchMethod.SEARCH_METHOD_GRAPH, "vector index", GRAPH_COMPARISONS + 10);
    index.quantizationUse = QuantizationUse.USED;
    assertExplains(
        index, SearchMethod.SEARCH_METHOD_QUANTIZED_GRAPH, "rescored", GRAPH_COMPARISONS + 10);
    index.maxHits = 3;
    assertScans(index, "fewer than 10 documents", GRAPH_COMPARISONS + 3 + 2_000);
    request.setFilter(fields(Map.of("n", 5)));
    assertScans(index, "against the filter", GRAPH_COMPARISONS + 2_000);
    index.isDamaged = true;
    assertScans(index, "could not be read", GRAPH_COMPARISONS + 2_000);
  }

  private int candidates() {
    assertEquals(search(index).getExplanation().getCandidates(), index.candidates);
    return index.candidates;
  }

  @Test
  void theRequestOverridesTheCandidatesOfTheCollection() {
    create(100);
    int automatic = candidates();
    assertTrue(automatic >= 30);
    alter(AlterCollection.newBuilder().setCandidates(12));
    assertEquals(12, candidates());
    request.setCandidates(11);
    assertEquals(11, candidates());
    request.setCandidates(1);
    assertEquals(10, candidates());
    request.clearCandidates();
    alter(AlterCollection.newBuilder().setCandidates(0));
    assertEquals(automatic, candidates());
    for (int invalid : new int[] {10_001, -1}) {
      request.setCandidates(invalid);
      assertThrows(InvalidCommandException.class, () -> search(index));
    }
  }

  @Test
  void aGraphSearchCoversTheOffsetAndIsNotWidenedByTheMinimumScore() {
    create(100);
    request.setOffset(20).setCandidates(1);
    assertEquals(30, candidates());
    assertEquals(10, search(index).getHitsCount());
    request.setMinScore(1);
    assertEquals(0, search(index).getHitsCount());
    assertFalse(search(index).getExact());
    request.setMinScore(Double.NaN);
    assertThrows(InvalidCommandException.class, () -> search(index));
    request.clearMinScore();
    for (int invalid : new int[] {991, -1, Integer.MAX_VALUE}) {
      request.setOffset(invalid);
      assertThrows(InvalidCommandException.class, () -> search(index));
    }
  }

  @Test
  void alterKeepsTheSettingsThatItOmits() {
    var created =
        Collection.newBuilder()
            .setName("c")
            .setDimension(1)
            .setCandidates(50)
            .setQuantization(Quantization.QUANTIZATION_OFF);
    driver.run(TestOperations.createCollection(created.build()));
    Collection altered =
        alter(AlterCollection.newBuilder().addAddIndexes("a")).getCollection().getCollection();
    assertEquals(50, altered.getCandidates());
    assertEquals(Quantization.QUANTIZATION_OFF, altered.getQuantization());
    assertEquals(
        altered.toBuilder().clearQuantization().setRevision(altered.getRevision() + 1).build(),
        alter(AlterCollection.newBuilder().setQuantization(Quantization.QUANTIZATION_AUTO))
            .getCollection()
            .getCollection());
  }

  @Test
  void aCollectionWithoutVectorsHasNoSearchSettings() {
    driver.run(TestOperations.createCollection(Collection.newBuilder().setName("c").build()));
    for (var alter :
        List.of(
            AlterCollection.newBuilder().setCandidates(5),
            AlterCollection.newBuilder().setQuantization(Quantization.QUANTIZATION_OFF))) {
      assertEquals(ErrorCode.INVALID_ARGUMENT, Driver.reason(alter(alter)));
    }
  }

  /** An up-to-date vector index that returns the first vectors that the filter accepts. */
  private final class FakeIndex implements SearchIndex, SearchIndex.VectorSnapshot {
    int candidates;
    int maxHits = Integer.MAX_VALUE;
    QuantizationUse quantizationUse = QuantizationUse.NOT_NEEDED;
    boolean isDamaged;
    private long changes;

    @Override
    public VectorSnapshot vectorIndex(long collection, long changes, Runnable pause) {
      this.changes = changes;
      return this;
    }

    @Override
    public @Nullable TextSnapshot textIndex(long collection, long changes, Runnable pause) {
      return null;
    }

    @Override
    public TextSnapshot emptyTextIndex() {
      return NONE.emptyTextIndex();
    }

    @Override
    public List<Neighbor> nearest(
        float[] query,
        int limit,
        Effort effort,
        @Nullable Predicate<Hash128> filter,
        Runnable pause) {
      this.candidates = effort.candidates();
      if (isDamaged) {
        throw new UncheckedIOException(new IOException("damaged"));
      }
      try (StateView view = driver.engine.view()) {
        var vectors = (DistinctVectors) view.read(data -> IndexedContent.of(data, "c")).getFirst();
        return view.read(state -> vectors.list(state, null, Integer.MAX_VALUE)).stream()
            .filter(vector -> filter == null || filter.test(vector))
            .limit(Math.min(limit, maxHits))
            .map(vector -> new Neighbor(vector, null))
            .toList();
      }
    }

    @Override
    public long comparisons() {
      return GRAPH_COMPARISONS;
    }

    @Override
    public QuantizationUse quantizationUse() {
      return quantizationUse;
    }

    @Override
    public List<DocumentUpdate> pendingUpdates() {
      return List.of();
    }

    @Override
    public long changes() {
      return changes;
    }

    @Override
    public void close() {}
  }
}
