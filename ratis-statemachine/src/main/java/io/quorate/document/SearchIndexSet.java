package io.quorate.document;

import org.jspecify.annotations.Nullable;

/**
 * Provides the search indexes that are usable with the state being searched. The caller must close
 * each returned index.
 */
public interface SearchIndexSet {
  /**
   * Returns the vector index of the collection with the given name and number.
   *
   * @return the index, or null if there is none or it is too far behind
   */
  @Nullable IndexWithChanges<SearchIndex.VectorSnapshot> vectorIndex(
      String collection, long number);

  /**
   * Returns the full-text index of a collection, or null if there is none or it is too far behind.
   */
  @Nullable IndexWithChanges<SearchIndex.TextSnapshot> textIndex(String collection, long number);

  /**
   * Returns an empty full-text index. A search that uses it indexes all documents in memory; see
   * {@link SearchIndex#emptyTextIndex}.
   */
  SearchIndex.TextSnapshot emptyTextIndex();
}
