package io.quorate.engine;

import static io.quorate.TestMetadata.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.TestOperations;
import io.quorate.command.Bytes;
import io.quorate.document.IndexBehindException;
import io.quorate.document.SearchHit;
import io.quorate.document.SearchIndex;
import io.quorate.document.TextQuery;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Highlight;
import io.quorate.proto.v1.SearchDocuments;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests when a full-text search analyzes the text that its index lacks. */
class UnindexedTextTest extends EngineFixture {
  private int analyzed;

  @Test
  void aSearchThatMustWaitForTheIndexAnalyzesNothing() {
    var collection = Collection.newBuilder().setName("c").addTextFields("text");
    driver.run(TestOperations.createCollection(collection.build()));
    for (int n = 0; n < 16; n++) {
      insert(n);
    }
    search();
    assertEquals(16, analyzed);
    insert(16);
    assertThrows(IndexBehindException.class, this::search);
    assertEquals(16, analyzed);
  }

  private void insert(int n) {
    var metadata = fields(Map.of("text", "x".repeat(512 << 10)));
    var document = Document.newBuilder().setId("d" + n).setMetadata(metadata).build();
    driver.run(TestOperations.putDocuments("c", List.of(document), TestOperations.NONE));
  }

  private void search() {
    var request = SearchDocuments.newBuilder().setCollection("c").setText("y").setLimit(1).build();
    try (StateView view = driver.engine.view()) {
      assertEquals(0, view.search(request, new EmptyIndex(), () -> {}).getHitsCount());
    }
  }

  /** An index that lacks all documents, and counts those that a search asks it to analyze. */
  private final class EmptyIndex implements SearchIndex, SearchIndex.TextSnapshot {
    @Override
    public @Nullable VectorSnapshot vectorIndex(long collection, long changes, Runnable pause) {
      return null;
    }

    @Override
    public @Nullable TextSnapshot textIndex(long collection, long changes, Runnable pause) {
      return null;
    }

    @Override
    public TextSnapshot emptyTextIndex() {
      return this;
    }

    @Override
    public List<SearchHit> search(
        TextQuery query,
        SortedSet<String> changed,
        Function<String, SortedMap<String, List<String>>> texts,
        int limit,
        Predicate<Bytes> filter,
        Runnable pause) {
      analyzed += changed.size();
      return List.of();
    }

    @Override
    public List<Highlight> excerpts(TextQuery query, SortedMap<String, List<String>> texts) {
      return List.of();
    }

    @Override
    public List<DocumentUpdate> pendingUpdates() {
      return List.of();
    }

    @Override
    public long changes() {
      return 0;
    }

    @Override
    public void close() {}
  }
}
