package io.quorate.client;

import java.util.List;

/**
 * What a collection is created with, for good.
 *
 * @param dimension of the vectors of its documents, 1 to 4096; 0 = they have none
 * @param indexes metadata fields that many filters ask for; at most 16
 * @param texts metadata fields whose words are searched for; at most 16
 */
public record CollectionOptions(
    int dimension, DistanceMetric metric, List<String> indexes, List<String> texts) {
  public CollectionOptions {
    if (dimension < 0) {
      throw new IllegalArgumentException("the dimension is 0 to 4096; found " + dimension);
    }
    indexes = List.copyOf(indexes);
    texts = List.copyOf(texts);
  }

  /** Documents without vectors. */
  public static CollectionOptions documents() {
    return new CollectionOptions(0, DistanceMetric.COSINE, List.of(), List.of());
  }

  /** Documents that may each have a vector of so many numbers. */
  public static CollectionOptions vectors(int dimension, DistanceMetric metric) {
    return new CollectionOptions(dimension, metric, List.of(), List.of());
  }

  /** Filters that ask for one of these fields need not read all documents. */
  public CollectionOptions withIndexes(String... fields) {
    return new CollectionOptions(dimension, metric, List.of(fields), texts);
  }

  /**
   * The words in these fields can be searched for: {@link DocumentCollection#search(String, int)}.
   */
  public CollectionOptions withTexts(String... fields) {
    return new CollectionOptions(dimension, metric, indexes, List.of(fields));
  }
}
