package io.quorate.langchain4j;

import static dev.langchain4j.internal.ValidationUtils.ensureConsistentSizes;
import static dev.langchain4j.internal.ValidationUtils.ensureNotBlank;
import static dev.langchain4j.internal.ValidationUtils.ensureNotNull;

import dev.langchain4j.data.document.Metadata;
import dev.langchain4j.data.embedding.Embedding;
import dev.langchain4j.data.segment.TextSegment;
import dev.langchain4j.store.embedding.EmbeddingMatch;
import dev.langchain4j.store.embedding.EmbeddingSearchRequest;
import dev.langchain4j.store.embedding.EmbeddingSearchResult;
import dev.langchain4j.store.embedding.EmbeddingStore;
import dev.langchain4j.store.embedding.RelevanceScore;
import dev.langchain4j.store.embedding.filter.Filter;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.QuorateException;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores each embedding as a document, with the text and metadata of its segment. Thread-safe.
 *
 * <p>Adding an existing ID replaces its document. A large batch is written in several requests, and
 * is not atomic. A search returns at most 1,000 matches, whose score is {@code (cosine + 1) / 2}. A
 * failed request throws {@link QuorateException}.
 */
public final class QuorateEmbeddingStore implements EmbeddingStore<TextSegment> {
  private static final Logger log = LoggerFactory.getLogger(QuorateEmbeddingStore.class);
  private static final int MAX_RESULTS = 1000;

  private final DocumentCollection collection;
  private final String textField;
  private final int candidates;

  private QuorateEmbeddingStore(DocumentCollection collection, String textField, int candidates) {
    this.collection = collection;
    this.textField = textField;
    this.candidates = candidates;
  }

  /**
   * Starts building a store.
   *
   * @param collection the collection, whose timeout, consistency level and write concern apply
   */
  public static Builder builder(DocumentCollection collection) {
    return new Builder(ensureNotNull(collection, "collection"));
  }

  /**
   * Returns a view of this store whose searches use the given {@linkplain
   * SearchOptions#withCandidates number of candidates}. A view is cheap enough to create for each
   * search.
   *
   * @param candidates at most 10,000, or 0 for the collection's default
   * @throws IllegalArgumentException if the number is out of range
   */
  public QuorateEmbeddingStore withCandidates(int candidates) {
    var checked = SearchOptions.nearest(1).withCandidates(candidates);
    return new QuorateEmbeddingStore(collection, textField, checked.candidates());
  }

  @Override
  public String add(Embedding embedding) {
    return add(embedding, null);
  }

  @Override
  public void add(String id, Embedding embedding) {
    collection.upsert(toDocument(id, embedding, null));
  }

  @Override
  public String add(Embedding embedding, @Nullable TextSegment segment) {
    String id = UUID.randomUUID().toString();
    collection.upsert(toDocument(id, embedding, segment));
    return id;
  }

  @Override
  public List<String> addAll(List<Embedding> embeddings) {
    List<String> ids = generateIds(embeddings.size());
    addAll(ids, embeddings, null);
    return ids;
  }

  @Override
  public void addAll(
      @Nullable List<String> ids,
      @Nullable List<Embedding> embeddings,
      @Nullable List<TextSegment> segments) {
    ensureConsistentSizes(ids, embeddings, segments);
    if (ids == null || embeddings == null) {
      return;
    }
    var documents = new ArrayList<Document>();
    for (int i = 0; i < ids.size(); i++) {
      documents.add(
          toDocument(ids.get(i), embeddings.get(i), segments == null ? null : segments.get(i)));
    }
    collection.upsertAll(documents);
  }

  private Document toDocument(String id, Embedding embedding, @Nullable TextSegment segment) {
    var fields = new HashMap<String, Object>();
    if (segment != null) {
      fields.putAll(segment.metadata().toMap());
      if (fields.put(textField, wellFormed(segment.text())) != null) {
        throw new IllegalArgumentException(
            "metadata key \"%s\" is reserved for the text; rename it, or set another textField"
                .formatted(textField));
      }
    }
    return Document.of(ensureNotBlank(id, "id"), embedding.vector(), fields);
  }

  @Override
  public void removeAll(@Nullable Collection<String> ids) {
    if (ids != null) {
      collection.deleteAll(List.copyOf(ids));
    }
  }

  @Override
  public void removeAll(Filter filter) {
    collection.deleteWhere(FilterConverter.convert(ensureNotNull(filter, "filter")));
  }

  @Override
  public void removeAll() {
    collection.deleteWhere(io.quorate.client.Filter.all());
  }

  @Override
  public EmbeddingSearchResult<TextSegment> search(EmbeddingSearchRequest request) {
    SearchOptions options =
        SearchOptions.nearest(Math.min(request.maxResults(), MAX_RESULTS))
            .withCandidates(candidates)
            .withVectors();
    if (request.filter() != null) {
      options = options.where(FilterConverter.convert(request.filter()));
    }
    return new EmbeddingSearchResult<>(
        collection.searchAll(request.queryEmbedding().vector(), options).hits().stream()
            .map(this::toMatch)
            .filter(match -> match.score() >= request.minScore())
            .toList());
  }

  private EmbeddingMatch<TextSegment> toMatch(SearchResult.Hit hit) {
    Document document = hit.document();
    // Rounding can put a cosine just outside its range.
    double cosine = Math.max(-1, Math.min(1, hit.score()));
    return new EmbeddingMatch<>(
        RelevanceScore.fromCosineSimilarity(cosine),
        document.id(),
        Embedding.from(document.vector()),
        toSegment(document.metadata()));
  }

  private @Nullable TextSegment toSegment(Map<String, @Nullable Object> fields) {
    if (!(fields.get(textField) instanceof String text) || text.isBlank()) {
      return null;
    }
    var metadata = new HashMap<String, Object>();
    fields.forEach((name, value) -> {
      // Other clients can store values and names that LangChain4j's metadata rejects.
      if (value != null && !name.isBlank() && !name.equals(textField)) {
        metadata.put(name, value instanceof Number ? value : value.toString());
      }
    });
    return TextSegment.from(text, Metadata.from(metadata));
  }

  /** Replaces unpaired surrogates, which a splitter leaves if it cuts a character in two. */
  private static String wellFormed(String text) {
    var result = new StringBuilder(text.length());
    text.codePoints()
        .forEach(point ->
            result.appendCodePoint(
                Character.getType(point) == Character.SURROGATE ? 0xFFFD : point));
    return result.toString();
  }

  /** Builds a {@link QuorateEmbeddingStore}. Not thread-safe. */
  public static final class Builder {
    private final DocumentCollection collection;
    private String textField = "text";
    private @Nullable CollectionOptions options;

    private Builder(DocumentCollection collection) {
      this.collection = collection;
    }

    /**
     * Makes {@link #build} create the collection unless it exists. By default, it must exist.
     *
     * @param dimension the dimension of the embedding model, 1 to 4,096
     * @param indexedKeys the metadata keys to index, which speeds up the filters that use them; an
     *     existing collection gets the indexes that it lacks
     */
    public Builder createIfAbsent(int dimension, String... indexedKeys) {
      options =
          CollectionOptions.vectors(dimension, DistanceMetric.COSINE).withIndexes(indexedKeys);
      return this;
    }

    /**
     * Sets the document field that holds a segment's text. The default is {@code text}.
     *
     * @param name a field name that no segment uses as a metadata key
     */
    public Builder textField(String name) {
      textField = ensureNotBlank(name, "textField");
      return this;
    }

    /**
     * Creates the store. Blocks until the collection has been checked or created.
     *
     * @throws IllegalStateException if the collection does not exist, or does not hold vectors with
     *     the cosine metric
     * @throws QuorateException if the request fails, or if the collection exists with another
     *     dimension or metric than that of {@link #createIfAbsent}
     */
    public QuorateEmbeddingStore build() {
      if (options != null) {
        collection.createIfAbsent(options.withIndexes());
        try {
          collection.addIndexes(options.indexes());
        } catch (QuorateException e) {
          // Filters also work without indexes.
          log.warn(
              "cannot index {} in collection {}: {}",
              options.indexes(),
              collection.name(),
              e.getMessage());
        }
      } else if (collection
          .describe()
          .filter(info ->
              info.options().dimension() > 0 && info.options().metric() == DistanceMetric.COSINE)
          .isEmpty()) {
        throw new IllegalStateException(
            "there is no collection \"%s\" with vectors and the cosine metric; create it, or call createIfAbsent"
                .formatted(collection.name()));
      }
      return new QuorateEmbeddingStore(collection, textField, 0);
    }
  }
}
