package io.quorate.document;

import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Provides the vector and full-text indexes for a search of one database snapshot. The caller must
 * close each returned index.
 */
public interface SearchIndexSet {
  /**
   * Returns the vector index of the collection with the given name and number.
   *
   * @return the index, or null if there is none or it is too far behind
   */
  @Nullable IndexWithPendingUpdates<SearchIndex.VectorSnapshot> vectorIndex(
      String collection, long number);

  /**
   * Returns the full-text index of a collection. Returns null if the index does not exist or lags
   * too far behind the data.
   */
  @Nullable IndexWithPendingUpdates<SearchIndex.TextSnapshot> textIndex(
      String collection, long number);

  /**
   * Returns an empty full-text index, as a fallback for a collection whose index is missing or too
   * far behind. A search then builds a temporary in-memory index of all documents.
   */
  SearchIndex.TextSnapshot emptyTextIndex();

  /**
   * Offers an approximate search for a recall measurement.
   *
   * @param sample a function that creates the sample, given the revision of the database snapshot
   */
  void offerSample(RecallTarget target, LongFunction<RecallSample> sample);
}
