package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Specifies how to create a collection. The dimension, the metric, the text fields and their
 * language cannot be {@linkplain DocumentCollection#alter changed} later. Immutable.
 *
 * @param dimension the vector dimension, 1 to 4,096; 0 if the documents have no vectors
 * @param metric the distance metric for vector search
 * @param indexes the metadata fields to index for filtering, at most 16
 * @param textFields the metadata fields to index for full-text search, at most 16
 * @param language the {@linkplain #withLanguage language} of the text fields, if any
 * @param embedder the service with which the cluster computes vectors from text, if any
 * @param candidates the default of {@link SearchOptions#candidates}, at most 10,000; 0 lets the
 *     server choose
 * @param quantization whether the vector index may use quantized vectors
 */
public record CollectionOptions(
    int dimension,
    DistanceMetric metric,
    List<String> indexes,
    List<String> textFields,
    Optional<String> language,
    Optional<EmbedderConfig> embedder,
    int candidates,
    Quantization quantization) {
  /**
   * Creates options, copying the lists.
   *
   * @param dimension the vector dimension, 1 to 4,096
   * @throws IllegalArgumentException if the dimension or candidates is negative
   */
  public CollectionOptions {
    if (dimension < 0) {
      throw new IllegalArgumentException(
          "dimension must be between 0 and 4096; found " + dimension);
    }
    checkCandidates(candidates);
    indexes = List.copyOf(indexes);
    textFields = List.copyOf(textFields);
    language = language.filter(name -> !name.isEmpty());
  }

  /**
   * Creates options without a language or an embedder, and with the default search settings.
   *
   * @param dimension the vector dimension, 1 to 4,096
   * @throws IllegalArgumentException if the dimension is negative
   */
  public CollectionOptions(
      int dimension, DistanceMetric metric, List<String> indexes, List<String> textFields) {
    this(
        dimension,
        metric,
        indexes,
        textFields,
        Optional.empty(),
        Optional.empty(),
        0,
        Quantization.AUTO);
  }

  static void checkCandidates(int candidates) {
    if (candidates < 0) {
      throw new IllegalArgumentException(
          "candidates must be between 0 and 10000; found " + candidates);
    }
  }

  /** {@return options for a collection whose documents have no vectors} */
  public static CollectionOptions documents() {
    return new CollectionOptions(0, DistanceMetric.COSINE, List.of(), List.of());
  }

  /**
   * Returns options for a collection in which each document may have a vector.
   *
   * @param dimension the vector dimension, 1 to 4,096
   * @param metric the distance metric for vector search
   * @return options without indexes or text fields
   * @throws IllegalArgumentException if the dimension is negative
   */
  public static CollectionOptions vectors(int dimension, DistanceMetric metric) {
    return new CollectionOptions(dimension, metric, List.of(), List.of());
  }

  /**
   * Returns a copy that indexes the given metadata fields, so that filters on them need not read
   * every document.
   *
   * @param fields at most 16 field names, which replace any set earlier
   */
  public CollectionOptions withIndexes(String... fields) {
    return new CollectionOptions(
        dimension,
        metric,
        List.of(fields),
        textFields,
        language,
        embedder,
        candidates,
        quantization);
  }

  /**
   * Returns a copy that enables {@linkplain DocumentCollection#search(String, int) full-text
   * search} on the given metadata fields.
   *
   * @param fields at most 16 field names, which replace any set earlier
   */
  public CollectionOptions withTextFields(String... fields) {
    return new CollectionOptions(
        dimension, metric, indexes, List.of(fields), language, embedder, candidates, quantization);
  }

  /**
   * Returns a copy whose full-text searches use the stemming and stop words of a language, so that
   * "nodes" finds "node". By default, searches are language-neutral.
   *
   * @param name a lowercase name such as {@code "english"}; if it is not supported, creating the
   *     collection fails with an {@link InvalidArgumentException} that lists the languages
   */
  public CollectionOptions withLanguage(String name) {
    return new CollectionOptions(
        dimension,
        metric,
        indexes,
        textFields,
        Optional.of(name),
        embedder,
        candidates,
        quantization);
  }

  /**
   * Returns a copy with an embedder, which {@link DocumentCollection#withServerEmbedding} and
   * {@link DocumentCollection#searchSimilar(String, SearchOptions)} use. Creating such a collection
   * needs the admin permission on the cluster.
   *
   * @param config the embedder, whose vectors must have the collection's dimension
   */
  public CollectionOptions withEmbedder(EmbedderConfig config) {
    return new CollectionOptions(
        dimension,
        metric,
        indexes,
        textFields,
        language,
        Optional.of(config),
        candidates,
        quantization);
  }

  /**
   * Returns a copy with a default for {@link SearchOptions#withCandidates}.
   *
   * @param count at most 10,000, or 0 to let the server choose
   * @throws IllegalArgumentException if the count is negative
   */
  public CollectionOptions withCandidates(int count) {
    return new CollectionOptions(
        dimension, metric, indexes, textFields, language, embedder, count, quantization);
  }

  /** Returns a copy with the given quantization setting. The default is {@code AUTO}. */
  public CollectionOptions withQuantization(Quantization setting) {
    return new CollectionOptions(
        dimension, metric, indexes, textFields, language, embedder, candidates, setting);
  }
}
