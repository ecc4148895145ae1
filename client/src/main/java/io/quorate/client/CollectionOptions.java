package io.quorate.client;

import io.quorate.client.internal.DocumentCodec;
import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Specifies how to create a collection. The dimension, the metric, the text fields and their
 * language cannot be {@linkplain DocumentCollection#alter changed} later. Immutable.
 */
public final class CollectionOptions extends WrappedValue {

  private CollectionOptions(Collection.Builder message) {
    super(message.build());
  }

  private Collection message() {
    return (Collection) content;
  }

  @Override
  protected WrappedValue wrap(Object message) {
    return new CollectionOptions(((Collection) message).toBuilder());
  }

  /** {@return options for a collection whose documents have no vectors} */
  public static CollectionOptions documents() {
    return vectors(0, DistanceMetric.COSINE);
  }

  /**
   * Returns options for a collection in which each document may have a vector.
   *
   * @param dimension the vector dimension, 1 to 4,096; 0 if the documents have no vectors
   * @param metric the distance metric for vector search
   * @return options without indexes or text fields
   * @throws IllegalArgumentException if the dimension is out of range
   */
  public static CollectionOptions vectors(int dimension, DistanceMetric metric) {
    return new CollectionOptions(
        Collection.newBuilder()
            .setDimension(Ranges.between("dimension", dimension, 0, Ranges.MAX_DIMENSION))
            .setMetric(io.quorate.proto.v1.DistanceMetric.valueOf(metric.name())));
  }

  /**
   * Returns a copy that indexes the given metadata fields, so that filters on them need not read
   * every document.
   *
   * @param fields at most 16 field names, which replace any set earlier
   */
  public CollectionOptions withIndexes(String... fields) {
    return new CollectionOptions(
        message().toBuilder().clearIndexes().addAllIndexes(List.of(fields)));
  }

  /**
   * Returns a copy that enables {@linkplain DocumentCollection#search(String, int) full-text
   * search} on the given metadata fields.
   *
   * @param fields at most 16 field names, which replace any set earlier
   */
  public CollectionOptions withTextFields(String... fields) {
    return new CollectionOptions(
        message().toBuilder().clearTextFields().addAllTextFields(List.of(fields)));
  }

  /**
   * Returns a copy whose full-text searches use the stemming and stop words of a language, so that
   * "nodes" finds "node". By default, searches are language-neutral.
   *
   * @param name a lowercase name such as {@code "english"}; if it is not supported, creating the
   *     collection fails with an {@link InvalidArgumentException} that lists the languages
   */
  public CollectionOptions withLanguage(String name) {
    return new CollectionOptions(message().toBuilder().setLanguage(name));
  }

  /**
   * Returns a copy with an embedder, which {@link DocumentCollection#withServerEmbedding} and
   * {@link DocumentCollection#searchSimilar(String, SearchOptions)} use. Creating such a collection
   * needs the admin permission on the cluster.
   *
   * @param config the embedder, whose vectors must have the collection's dimension
   */
  public CollectionOptions withEmbedder(EmbedderConfig config) {
    return new CollectionOptions(message().toBuilder().setEmbedder(config.message()));
  }

  /**
   * Returns a copy with a default for {@link SearchOptions#withCandidates}.
   *
   * @param candidates at most 10,000, or 0 to let the server choose
   * @throws IllegalArgumentException if the number is out of range
   */
  public CollectionOptions withCandidates(int candidates) {
    return new CollectionOptions(
        message().toBuilder().setCandidates(Ranges.candidates(candidates)));
  }

  /** Returns a copy with the given quantization setting. The default is {@code AUTO}. */
  public CollectionOptions withQuantization(Quantization setting) {
    return new CollectionOptions(
        message().toBuilder().setQuantization(DocumentCodec.quantization(setting)));
  }

  /** Returns the vector dimension; 0 if the documents have no vectors. */
  public int dimension() {
    return message().getDimension();
  }

  /** Returns the distance metric for vector search. */
  public DistanceMetric metric() {
    return switch (message().getMetric()) {
      case DOT -> DistanceMetric.DOT;
      case EUCLIDEAN -> DistanceMetric.EUCLIDEAN;
      case COSINE, UNRECOGNIZED -> DistanceMetric.COSINE;
    };
  }

  /** Returns the metadata fields that are indexed for filtering. */
  public List<String> indexes() {
    return message().getIndexesList();
  }

  /** Returns the metadata fields that are indexed for full-text search. */
  public List<String> textFields() {
    return message().getTextFieldsList();
  }

  /** Returns the language of the text fields, if any. */
  public Optional<String> language() {
    return Optional.of(message().getLanguage()).filter(name -> !name.isEmpty());
  }

  /** Returns the service with which the cluster computes vectors from text, if any. */
  public Optional<EmbedderConfig> embedder() {
    return message().hasEmbedder()
        ? Optional.of(new EmbedderConfig(message().getEmbedder().toBuilder()))
        : Optional.empty();
  }

  /** Returns the default for {@link SearchOptions#withCandidates}; 0 lets the server choose. */
  public int candidates() {
    return message().getCandidates();
  }

  /** Returns whether the vector index may use quantized vectors. */
  public Quantization quantization() {
    return switch (message().getQuantization()) {
      case QUANTIZATION_OFF -> Quantization.OFF;
      case QUANTIZATION_AUTO, UNRECOGNIZED -> Quantization.AUTO;
    };
  }
}
