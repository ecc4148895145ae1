package io.quorate.spring.ai;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Embedder;
import io.quorate.client.QuorateClient;
import io.quorate.testing.TestSeed;
import io.quorate.testkit.QuorateCluster;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.ai.document.Document;
import org.springframework.ai.embedding.Embedding;
import org.springframework.ai.embedding.EmbeddingModel;
import org.springframework.ai.embedding.EmbeddingRequest;
import org.springframework.ai.embedding.EmbeddingResponse;
import org.springframework.ai.test.vectorstore.BaseVectorStoreTests;
import org.springframework.ai.vectorstore.SearchRequest;
import org.springframework.ai.vectorstore.SimpleVectorStore;
import org.springframework.ai.vectorstore.VectorStore;
import org.springframework.ai.vectorstore.filter.Filter;
import org.springframework.ai.vectorstore.filter.FilterExpressionBuilder;
import org.springframework.ai.vectorstore.filter.FilterExpressionBuilder.Op;
import org.springframework.ai.vectorstore.filter.FilterExpressionTextParser;

/** Runs Spring AI's tests for vector stores, which only delete, and tests searches and filters. */
@Tag("integration")
@QuorateCluster(nodes = 1, settings = "preset=ci")
class QuorateVectorStoreTest extends BaseVectorStoreTests {
  private static final FilterExpressionBuilder FILTERS = new FilterExpressionBuilder();
  private static final List<String> KEYS = List.of("a", "b", "c");

  private final EmbeddingModel model = new HashingModel();
  private final QuorateClient client;
  private final QuorateVectorStore store;

  QuorateVectorStoreTest(QuorateClient client) {
    this.client = client;
    store =
        QuorateVectorStore.builder(client.collection(UUID.randomUUID().toString()), model)
            .initializeSchema(true)
            .indexedKeys("a")
            .build();
    store.afterPropertiesSet();
  }

  @Override
  protected void executeTest(Consumer<VectorStore> test) {
    test.accept(store);
  }

  @Test
  void randomFiltersMatchTheSameDocumentsAsSimpleVectorStore() {
    long seed = TestSeed.value();
    var random = new Random(seed);
    var documents = new ArrayList<Document>();
    for (int i = 0; i < 40; i++) {
      var metadata = new HashMap<String, Object>();
      for (String key : KEYS) {
        if (random.nextInt(4) > 0) {
          metadata.put(key, random.nextInt(4));
        }
      }
      documents.add(new Document("id" + i, "document " + i, metadata));
    }
    var reference = SimpleVectorStore.builder(model).build();
    reference.add(documents);
    store.add(documents);

    for (int i = 0; i < 300; i++) {
      Filter.Expression filter = randomFilter(random, 3).build();
      assertThat(ids(store, filter))
          .as("seed %d: %s", seed, filter)
          .isEqualTo(ids(reference, filter));
    }
  }

  /** Omits "less than", because SimpleVectorStore considers a missing key less than any value. */
  private static Op randomFilter(Random random, int depth) {
    String key = KEYS.get(random.nextInt(KEYS.size()));
    int value = random.nextInt(4);
    return switch (random.nextInt(depth == 0 ? 8 : 20)) {
      case 0 -> FILTERS.eq(key, value);
      case 1 -> FILTERS.ne(key, value);
      case 2 -> FILTERS.gt(key, value);
      case 3 -> FILTERS.gte(key, value);
      case 4 -> FILTERS.in(key, value, random.nextInt(4));
      case 5 -> FILTERS.nin(key, value, random.nextInt(4));
      case 6 -> FILTERS.isNull(key);
      case 7 -> FILTERS.isNotNull(key);
      case 8, 9, 10, 11 -> FILTERS.not(FILTERS.group(randomFilter(random, depth - 1)));
      case 12, 13, 14, 15 ->
          FILTERS.group(
              FILTERS.and(randomFilter(random, depth - 1), randomFilter(random, depth - 1)));
      default ->
          FILTERS.group(
              FILTERS.or(randomFilter(random, depth - 1), randomFilter(random, depth - 1)));
    };
  }

  @Test
  void convertsComparisonsQuotedKeysAndCollections() {
    store.add(
        List.of(
            new Document("one", "document", Map.of("a", 1, "file name", "x")),
            new Document("two", "document", Map.of("a", 2)),
            new Document("none", "document", Map.of())));
    var parser = new FilterExpressionTextParser();
    assertThat(ids(store, parser.parse("a < 2"))).containsExactly("one");
    assertThat(ids(store, parser.parse("a <= 2"))).containsExactly("one", "two");
    assertThat(ids(store, parser.parse("'file name' == 'x'"))).containsExactly("one");
    assertThat(ids(store, FILTERS.in("a", Set.of(2, 3)).build())).containsExactly("two");
  }

  @Test
  void aStoreFollowsTheSwitchOfAnAlias() {
    Filter.Expression filter = FILTERS.eq("a", 1).build();
    for (String name : List.of("aliased-1", "aliased-2")) {
      client
          .collection(name)
          .create(CollectionOptions.vectors(model.dimensions(), DistanceMetric.COSINE));
    }
    client.setAlias("aliased", "aliased-1");
    var aliased =
        QuorateVectorStore.builder(client.collection("aliased"), model)
            .initializeSchema(true)
            .indexedKeys("a")
            .build();
    aliased.afterPropertiesSet();
    aliased.add(List.of(new Document("old", "document", Map.of("a", 1))));

    client.setAlias("aliased", "aliased-2");
    aliased.add(List.of(new Document("new", "document", Map.of("a", 1))));

    assertThat(ids(aliased, filter)).containsExactly("new");
    aliased.delete(filter);
    assertThat(ids(aliased, filter)).isEmpty();
    assertThat(client.collection("aliased-1").get("old")).isPresent();
  }

  @Test
  void comparesTimesChronologically() {
    var midnight = Instant.parse("2024-01-01T00:00:00Z");
    store.add(
        List.of(
            new Document("before", "document", Map.of("a", midnight.minusMillis(1))),
            new Document("instant", "document", Map.of("a", midnight)),
            new Document("later", "document", Map.of("a", "2023-12-31T19:00:00.5-05:00")),
            new Document("text", "document", Map.of("a", "2024-01-01T00:00:00Z"))));
    var parser = new FilterExpressionTextParser();
    Map.of(
            "a == '%s'", List.of("instant", "text"),
            "a != '%s'", List.of("before", "later"),
            "a >= '%s'", List.of("instant", "later", "text"),
            "a > '%s'", List.of("later"),
            "a <= '%s'", List.of("before", "instant", "text"),
            "a < '%s'", List.of("before"),
            "a IN ['%s']", List.of("instant", "text"),
            "a NIN ['%s']", List.of("before", "later"))
        .forEach((filter, expected) -> {
          for (var time : List.of("2024-01-01T00:00:00Z", "2024-01-01T01:00:00.000+01:00")) {
            assertThat(ids(store, parser.parse(filter.replace("%s", time))))
                .as(filter)
                .isEqualTo(expected);
          }
        });
    store.delete("a < '2024-01-01T00:00:00Z'");
    assertThat(ids(store, parser.parse("a != ''"))).containsExactly("instant", "later", "text");
  }

  @Test
  void acceptsAllTypesOfTimes() {
    var time = OffsetDateTime.parse("2024-01-01T00:00Z");
    var times =
        List.<Object>of(
            time, time.toZonedDateTime(), time.toLocalDateTime(), Date.from(time.toInstant()));
    store.add(times.stream().map(each -> new Document("document", Map.of("a", each))).toList());
    for (Object each : times) {
      assertThat(ids(store, FILTERS.eq("a", each).build())).hasSize(4);
    }
  }

  @Test
  void replacesSplitSurrogatePairsAndClampsTopK() {
    store.add(List.of(new Document("document 😀\uD83D")));
    assertThat(store.similaritySearch(SearchRequest.builder().query("document").topK(2000).build()))
        .extracting(Document::getText)
        .containsExactly("document 😀\uFFFD");
  }

  @Test
  void addsNewIndexesToAnExistingCollectionIfItCan() {
    DocumentCollection collection = store.<DocumentCollection>getNativeClient().orElseThrow();
    var builder = QuorateVectorStore.builder(collection, model).initializeSchema(true);
    builder.indexedKeys("a", "b").build().afterPropertiesSet();
    var tooMany = IntStream.range(0, 15).mapToObj(i -> "key" + i).toArray(String[]::new);
    builder.indexedKeys(tooMany).build().afterPropertiesSet();
    assertThat(collection.describe().orElseThrow().options().indexes()).containsExactly("a", "b");
  }

  @Test
  void returnsTheTextMetadataAndScoreAboveTheThreshold() {
    store.add(
        List.of(
            new Document("near", "leader election", Map.of("tags", List.of("raft"))),
            new Document("far", "banana smoothie", Map.of())));
    var request = SearchRequest.builder().query("leader election").similarityThreshold(0.9).build();
    assertThat(store.similaritySearch(request))
        .singleElement()
        .satisfies(found -> {
          assertThat(found.getText()).isEqualTo("leader election");
          assertThat(found.getScore()).isGreaterThan(0.999);
          assertThat(found.getMetadata())
              .containsOnlyKeys("tags", "distance")
              .containsEntry("tags", List.of("raft"));
        });
  }

  @Test
  void aViewSendsItsCandidates() {
    store.add(List.of(new Document("document")));
    assertThatThrownBy(() -> store.withCandidates(10_001).similaritySearch("document"))
        .hasMessageContaining("candidates must be");
    assertThat(store.withCandidates(50).similaritySearch("document")).hasSize(1);
    assertThat(store.similaritySearch("document")).hasSize(1);
  }

  @Test
  void emptyBatchesChangeNothing() {
    store.add(List.of(new Document("kept", "document", Map.of())));
    store.add(List.of());
    store.delete(List.of());
    assertThat(store.similaritySearch("document")).hasSize(1);
  }

  @Test
  void rejectsAMissingCollectionAndMetadataThatWouldOverwriteTheText() {
    assertThatThrownBy(
            QuorateVectorStore.builder(client.collection("missing"), model).build()
                ::afterPropertiesSet)
        .hasMessageContaining("initializeSchema");
    assertThatThrownBy(() -> store.add(List.of(new Document("hello", Map.of("text", "other")))))
        .hasMessageContaining("textField");
  }

  private static List<String> ids(VectorStore store, Filter.Expression filter) {
    var request =
        SearchRequest.builder().query("document").topK(100).filterExpression(filter).build();
    return store.similaritySearch(request).stream().map(Document::getId).sorted().toList();
  }

  private static final class HashingModel implements EmbeddingModel {
    private final Embedder embedder = Embedder.hashing(256);

    @Override
    public EmbeddingResponse call(EmbeddingRequest request) {
      List<String> texts = request.getInstructions();
      return new EmbeddingResponse(
          IntStream.range(0, texts.size())
              .mapToObj(i -> new Embedding(embedder.embed(texts.get(i)), i))
              .toList());
    }

    @Override
    public float[] embed(Document document) {
      return embedder.embed(Objects.requireNonNull(document.getText()));
    }
  }
}
