package io.quorate.spring.ai;

import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.DocumentCollection;
import io.quorate.client.QuorateException;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.ai.document.Document;
import org.springframework.ai.document.DocumentMetadata;
import org.springframework.ai.embedding.EmbeddingModel;
import org.springframework.ai.embedding.EmbeddingOptions;
import org.springframework.ai.vectorstore.AbstractVectorStoreBuilder;
import org.springframework.ai.vectorstore.SearchRequest;
import org.springframework.ai.vectorstore.filter.Filter;
import org.springframework.ai.vectorstore.observation.AbstractObservationVectorStore;
import org.springframework.ai.vectorstore.observation.VectorStoreObservationContext;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.util.Assert;

/**
 * Stores text documents with their metadata and embeddings in a collection. Thread-safe.
 *
 * <p>Adding an existing ID replaces its document. A large batch is written in several requests, and
 * is not atomic. A search returns at most 1,000 documents, whose score is the cosine similarity. A
 * failed request throws {@link QuorateException}.
 */
public final class QuorateVectorStore extends AbstractObservationVectorStore
    implements InitializingBean {
  private static final Logger log = LoggerFactory.getLogger(QuorateVectorStore.class);
  private static final int MAX_RESULTS = 1000;

  private final DocumentCollection collection;
  private final String textField;
  private final boolean initializeSchema;
  private final List<String> indexedKeys;
  private final int candidates;

  /** A private copy of the builder, from which views are created. It is never modified. */
  private final Builder settings;

  private QuorateVectorStore(Builder builder, int candidates) {
    super(builder);
    this.collection = builder.collection;
    this.textField = builder.textField;
    this.initializeSchema = builder.initializeSchema;
    this.indexedKeys = builder.indexedKeys;
    this.candidates = candidates;
    this.settings = builder;
  }

  /**
   * Starts building a store.
   *
   * @param collection the collection, whose timeout, consistency level and write concern apply
   * @param model the model that embeds documents and queries
   */
  public static Builder builder(DocumentCollection collection, EmbeddingModel model) {
    return new Builder(collection, model);
  }

  /**
   * Returns a view of this store whose searches use the given {@linkplain
   * SearchOptions#withCandidates number of candidates}. A view is cheap enough to create for each
   * search.
   *
   * @param candidates at most 10,000, or 0 for the collection's default
   * @throws IllegalArgumentException if the number is out of range
   */
  public QuorateVectorStore withCandidates(int candidates) {
    var checked = SearchOptions.nearest(1).withCandidates(candidates);
    return new QuorateVectorStore(settings, checked.candidates());
  }

  /**
   * Checks the collection, or creates it if {@link Builder#initializeSchema} is set. Spring calls
   * this method for a bean.
   *
   * @throws IllegalStateException if the collection does not exist, or does not hold vectors with
   *     the cosine metric
   */
  @Override
  public void afterPropertiesSet() {
    if (initializeSchema) {
      var options = CollectionOptions.vectors(embeddingModel.dimensions(), DistanceMetric.COSINE);
      collection.createIfAbsent(options);
      try {
        collection.addIndexes(indexedKeys);
      } catch (QuorateException e) {
        // Filters also work without indexes.
        log.warn(
            "cannot index {} in collection {}: {}", indexedKeys, collection.name(), e.getMessage());
      }
    } else if (collection
        .describe()
        .filter(info ->
            info.options().dimension() > 0 && info.options().metric() == DistanceMetric.COSINE)
        .isEmpty()) {
      throw new IllegalStateException(
          "there is no collection \"%s\" with vectors and the cosine metric; create it, or set initializeSchema"
              .formatted(collection.name()));
    }
  }

  @Override
  public void doAdd(List<Document> added) {
    if (added.isEmpty()) {
      return;
    }
    List<Document> documents = added.stream().map(QuorateVectorStore::wellFormed).toList();
    // Convert first, so that invalid metadata is rejected before the model is called.
    List<io.quorate.client.Document> converted = documents.stream().map(this::toQuorate).toList();
    List<float[]> vectors =
        embeddingModel.embed(documents, EmbeddingOptions.builder().build(), batchingStrategy);
    var embedded = new ArrayList<io.quorate.client.Document>();
    for (int i = 0; i < converted.size(); i++) {
      embedded.add(converted.get(i).withVector(vectors.get(i)));
    }
    collection.upsertAll(embedded);
  }

  private io.quorate.client.Document toQuorate(Document document) {
    var fields = new HashMap<>(document.getMetadata());
    if (fields.put(textField, document.getText()) != null) {
      throw new IllegalArgumentException(
          "metadata key \"%s\" is reserved for the text; rename it, or set another textField"
              .formatted(textField));
    }
    return io.quorate.client.Document.of(document.getId(), new float[0], fields);
  }

  @Override
  public void doDelete(List<String> ids) {
    collection.deleteAll(ids);
  }

  @Override
  protected void doDelete(Filter.Expression filter) {
    collection.deleteWhere(FilterConverter.convert(filter));
  }

  @Override
  public List<Document> doSimilaritySearch(SearchRequest request) {
    if (request.getTopK() == 0) {
      return List.of();
    }
    SearchOptions options =
        SearchOptions.nearest(Math.min(request.getTopK(), MAX_RESULTS)).withCandidates(candidates);
    if (request.hasFilterExpression()) {
      options = options.where(FilterConverter.convert(request.getFilterExpression()));
    }
    if (request.getSimilarityThreshold() != SearchRequest.SIMILARITY_THRESHOLD_ACCEPT_ALL) {
      options = options.withMinScore(request.getSimilarityThreshold());
    }
    return collection.searchAll(embeddingModel.embed(request.getQuery()), options).hits().stream()
        .map(this::toSpring)
        .toList();
  }

  private Document toSpring(SearchResult.Hit hit) {
    var metadata = new HashMap<String, Object>();
    hit.document()
        .metadata()
        .forEach((name, value) -> {
          // Other clients can store nulls, which Spring AI's metadata rejects.
          if (value != null) {
            metadata.put(name, value);
          }
        });
    Object text = metadata.remove(textField);
    metadata.put(DocumentMetadata.DISTANCE.value(), hit.distance());
    return Document.builder()
        .id(hit.document().id())
        .text(text == null ? "" : text.toString())
        .metadata(metadata)
        .score(hit.score())
        .build();
  }

  @Override
  public VectorStoreObservationContext.Builder createObservationContextBuilder(String operation) {
    return VectorStoreObservationContext.builder("quorate", operation)
        .collectionName(collection.name())
        .similarityMetric("cosine");
  }

  /** {@return the store's {@link DocumentCollection}} */
  @Override
  @SuppressWarnings("unchecked") // The interface leaves the type to the caller.
  public <T> Optional<T> getNativeClient() {
    return Optional.of((T) collection);
  }

  /** Replaces unpaired surrogates, which a splitter leaves if it cuts a character in two. */
  private static Document wellFormed(Document document) {
    String text = document.getText();
    if (text == null || StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      return document;
    }
    int[] points =
        text.codePoints()
            .map(point -> Character.getType(point) == Character.SURROGATE ? 0xFFFD : point)
            .toArray();
    Document copy = document.mutate().text(new String(points, 0, points.length)).build();
    copy.setContentFormatter(document.getContentFormatter());
    return copy;
  }

  /** Builds a {@link QuorateVectorStore}. Not thread-safe. */
  public static final class Builder extends AbstractVectorStoreBuilder<Builder> {
    private final DocumentCollection collection;
    private String textField = "text";
    private boolean initializeSchema;
    private List<String> indexedKeys = List.of();

    private Builder(DocumentCollection collection, EmbeddingModel model) {
      super(model);
      Assert.notNull(collection, "collection must not be null");
      this.collection = collection;
    }

    /**
     * Sets whether the store creates its collection unless it exists. The default is false.
     *
     * @param enabled true to create the collection, with the model's dimension
     */
    public Builder initializeSchema(boolean enabled) {
      initializeSchema = enabled;
      return this;
    }

    /**
     * Sets the metadata keys that {@link #initializeSchema} indexes, also in an existing
     * collection. An index speeds up the filters that use its key, but is never required.
     */
    public Builder indexedKeys(String... keys) {
      indexedKeys = List.of(keys);
      return this;
    }

    /**
     * Sets the field that holds a document's text. The default is {@code text}.
     *
     * @param name a field name that no document uses as a metadata key
     */
    public Builder textField(String name) {
      Assert.hasText(name, "textField must not be blank");
      textField = name;
      return this;
    }

    @Override
    public QuorateVectorStore build() {
      var copy = new Builder(collection, embeddingModel);
      copy.observationRegistry = observationRegistry;
      copy.customObservationConvention = customObservationConvention;
      copy.batchingStrategy = batchingStrategy;
      copy.textField = textField;
      copy.initializeSchema = initializeSchema;
      copy.indexedKeys = indexedKeys;
      return new QuorateVectorStore(copy, 0);
    }
  }
}
