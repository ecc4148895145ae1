package io.quorate.client;

import java.util.List;

/**
 * Specifies how to create a collection. The options cannot be changed after creation. Immutable.
 *
 * @param dimension the vector dimension, 1 to 4,096; 0 if the documents have no vectors
 * @param metric the distance metric for vector search
 * @param indexes the metadata fields to index for filtering, at most 16
 * @param textFields the metadata fields to index for full-text search, at most 16
 */
public record CollectionOptions(
    int dimension, DistanceMetric metric, List<String> indexes, List<String> textFields) {
  /**
   * Creates options, copying the lists.
   *
   * @param dimension the vector dimension, 1 to 4,096
   * @param metric the distance metric for vector search
   * @param indexes the metadata fields to index for filtering, at most 16
   * @param textFields the metadata fields to index for full-text search, at most 16
   * @throws IllegalArgumentException if the dimension is negative
   */
  public CollectionOptions {
    if (dimension < 0) {
      throw new IllegalArgumentException(
          "dimension must be between 0 and 4096; found " + dimension);
    }
    indexes = List.copyOf(indexes);
    textFields = List.copyOf(textFields);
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
   * @return the new options
   */
  public CollectionOptions withIndexes(String... fields) {
    return new CollectionOptions(dimension, metric, List.of(fields), textFields);
  }

  /**
   * Returns a copy that enables {@linkplain DocumentCollection#search(String, int) full-text
   * search} on the given metadata fields.
   *
   * @param fields at most 16 field names, which replace any set earlier
   * @return the new options
   */
  public CollectionOptions withTextFields(String... fields) {
    return new CollectionOptions(dimension, metric, indexes, List.of(fields));
  }
}
