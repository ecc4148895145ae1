package io.quorate.langchain4j;

import static dev.langchain4j.store.embedding.filter.MetadataFilterBuilder.metadataKey;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.langchain4j.data.document.Metadata;
import dev.langchain4j.data.embedding.Embedding;
import dev.langchain4j.data.segment.TextSegment;
import dev.langchain4j.model.embedding.EmbeddingModel;
import dev.langchain4j.model.embedding.onnx.allminilml6v2q.AllMiniLmL6V2QuantizedEmbeddingModel;
import dev.langchain4j.store.embedding.EmbeddingMatch;
import dev.langchain4j.store.embedding.EmbeddingSearchRequest;
import dev.langchain4j.store.embedding.EmbeddingStore;
import dev.langchain4j.store.embedding.EmbeddingStoreAddAllContract;
import dev.langchain4j.store.embedding.EmbeddingStoreRemoveAllContract;
import dev.langchain4j.store.embedding.EmbeddingStoreWithFilteringIT;
import dev.langchain4j.store.embedding.EmbeddingStoreWithRemovalIT;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.QuorateClient;
import io.quorate.testkit.QuorateCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs LangChain4j's tests for embedding stores, and the cases that they miss. */
@Tag("integration")
@QuorateCluster(nodes = 1, settings = "preset=ci")
class QuorateEmbeddingStoreTest {
  private static final EmbeddingModel MODEL = new AllMiniLmL6V2QuantizedEmbeddingModel();
  private static final Embedding EAST = Embedding.from(new float[] {1, 0});

  private final QuorateClient client;

  QuorateEmbeddingStoreTest(QuorateClient client) {
    this.client = client;
  }

  private QuorateEmbeddingStore emptyStore(String name, int dimension, String... indexes) {
    var store =
        QuorateEmbeddingStore.builder(client.collection(name))
            .createIfAbsent(dimension, indexes)
            .build();
    store.removeAll();
    return store;
  }

  @Nested
  class Filtering extends EmbeddingStoreWithFilteringIT {
    private final QuorateEmbeddingStore store = emptyStore("filtering", 384, "key", "name");

    @Override
    protected EmbeddingStore<TextSegment> embeddingStore() {
      return store;
    }

    @Override
    protected EmbeddingModel embeddingModel() {
      return MODEL;
    }

    @Override
    protected boolean supportsContains() {
      return true;
    }

    /** Overrides a test for stores without that filter, which would otherwise skip itself. */
    @Override
    protected void should_throw_exception_when_contains_is_not_supported() {}
  }

  @Nested
  class Removal extends EmbeddingStoreWithRemovalIT {
    private final QuorateEmbeddingStore store = emptyStore("removal", 384);

    @Override
    protected EmbeddingStore<TextSegment> embeddingStore() {
      return store;
    }

    @Override
    protected EmbeddingModel embeddingModel() {
      return MODEL;
    }
  }

  @Nested
  class Contracts implements EmbeddingStoreAddAllContract, EmbeddingStoreRemoveAllContract {
    private final QuorateEmbeddingStore store = emptyStore("contracts", 3);

    @Override
    public EmbeddingStore<TextSegment> embeddingStore() {
      return store;
    }
  }

  @Test
  void writesAndSearchesMoreThanFitsInOneMessage() {
    var store = emptyStore("large", 2);
    var embeddings = new ArrayList<Embedding>();
    for (int i = 0; i < 50; i++) {
      embeddings.add(Embedding.from(new float[] {10, i}));
    }
    var segment = TextSegment.from("x".repeat(100_000));
    List<String> ids = store.addAll(embeddings, Collections.nCopies(50, segment));

    var matches = search(store, 50);
    assertThat(matches).extracting(EmbeddingMatch::embeddingId).isEqualTo(ids);
    assertThat(matches).extracting(EmbeddingMatch::embedding).isEqualTo(embeddings);
    assertThat(matches).allMatch(match -> segment.equals(match.embedded()));
  }

  @Test
  void aStoreFollowsTheSwitchOfAnAlias() {
    var first = emptyStore("aliased-1", 2);
    var second = emptyStore("aliased-2", 2);
    client.setAlias("aliased", "aliased-1");
    var store = emptyStore("aliased", 2, "year");
    store.add("old", EAST);

    client.setAlias("aliased", "aliased-2");
    store.add("new", EAST);

    assertThat(search(store, 5)).extracting(EmbeddingMatch::embeddingId).containsExactly("new");
    store.removeAll();
    assertThat(search(second, 5)).isEmpty();
    assertThat(search(first, 5)).extracting(EmbeddingMatch::embeddingId).containsExactly("old");
  }

  @Test
  void aViewSendsItsCandidates() {
    var store = emptyStore("candidates", 2);
    store.add(EAST);
    assertThatThrownBy(() -> search(store.withCandidates(10_001), 1))
        .hasMessageContaining("candidates must be");
    assertThat(search(store.withCandidates(50), 1)).hasSize(1);
    assertThat(search(store, 1)).hasSize(1);
  }

  @Test
  void theLastOfSeveralEqualIdsWins() {
    var store = emptyStore("repeated", 2);
    store.addAll(
        List.of("a", "a"),
        List.of(EAST, EAST),
        List.of(TextSegment.from("first"), TextSegment.from("last")));
    assertThat(search(store, 5))
        .extracting(match -> match.embedded().text())
        .containsExactly("last");
  }

  @Test
  void aFloatEqualsTheDoubleWithTheSameDigits() {
    var store = emptyStore("floats", 2);
    store.add(EAST, TextSegment.from("cheap", new Metadata().put("price", 0.1f)));
    store.removeAll(metadataKey("price").isEqualTo(0.1));
    assertThat(search(store, 5)).isEmpty();
  }

  @Test
  void comparesTimesChronologically() {
    var store = emptyStore("times", 2, "at");
    var later = TextSegment.from("later", Metadata.from("at", "2024-01-01T00:00:00.500Z"));
    store.add(EAST, later);
    store.add(EAST, TextSegment.from("earlier", Metadata.from("at", "2024-01-01T01:00+01:00")));
    store.removeAll(metadataKey("at").isLessThanOrEqualTo("2024-01-01T00:00:00Z"));
    assertThat(search(store, 5)).extracting(EmbeddingMatch::embedded).containsExactly(later);
  }

  @Test
  void replacesSplitSurrogatePairsInTextsButNotInIds() {
    var store = emptyStore("surrogates", 2);
    var segments = List.of(TextSegment.from("😀\uD83D"), TextSegment.from("\uDE00😀"));
    store.addAll(Collections.nCopies(segments.size(), EAST), segments);
    assertThat(search(store, 5))
        .extracting(match -> match.embedded().text())
        .containsExactlyInAnyOrder("😀\uFFFD", "\uFFFD😀");
    assertThatThrownBy(() -> store.add("\uD83D", EAST)).hasMessageContaining("surrogate");
  }

  @Test
  void returnsAtMostAThousandMatches() {
    var store = emptyStore("many", 2);
    store.addAll(Collections.nCopies(1001, EAST));
    assertThat(search(store, Integer.MAX_VALUE)).hasSize(1000);
  }

  @Test
  void addsNewIndexesToAnExistingCollection() {
    emptyStore("grown", 2, "a");
    emptyStore("grown", 2, "b");
    assertThat(client.collection("grown").describe().orElseThrow().options().indexes())
        .containsExactly("a", "b");
    assertThatThrownBy(() -> emptyStore("grown", 3, "b")).hasMessageContaining("exists with");
  }

  @Test
  void readsValuesThatOnlyOtherClientsCanWrite() {
    var store = emptyStore("foreign", 2);
    client
        .collection("foreign")
        .upsert("a", EAST.vector(), Map.of("text", "hello", "draft", true, "tags", List.of(1, 2)));
    assertThat(search(store, 1).getFirst().embedded().metadata().toMap())
        .isEqualTo(Map.of("draft", "true", "tags", "[1, 2]"));
  }

  @Test
  void rejectsMetadataThatWouldOverwriteTheText() {
    var store = emptyStore("reserved", 2);
    var segment = TextSegment.from("hello", Metadata.from("text", "other"));
    assertThatThrownBy(() -> store.add(EAST, segment)).hasMessageContaining("textField");

    var renamed =
        QuorateEmbeddingStore.builder(client.collection("reserved")).textField("body").build();
    renamed.add(EAST, segment);
    assertThat(search(renamed, 5)).extracting(EmbeddingMatch::embedded).containsExactly(segment);
  }

  @Test
  void rejectsAMissingCollectionAndAnotherMetric() {
    client.collection("dot").create(CollectionOptions.vectors(2, DistanceMetric.DOT));
    for (String name : List.of("missing", "dot")) {
      assertThatThrownBy(QuorateEmbeddingStore.builder(client.collection(name))::build)
          .hasMessageContaining("cosine metric");
    }
  }

  private static List<EmbeddingMatch<TextSegment>> search(QuorateEmbeddingStore store, int count) {
    return store
        .search(EmbeddingSearchRequest.builder().queryEmbedding(EAST).maxResults(count).build())
        .matches();
  }
}
