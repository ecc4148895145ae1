package io.quorate.document;

import org.jspecify.annotations.Nullable;

/** The indexes that can be used with the state that is searched, which close them. */
public interface Indexes {
  /**
   * Of a collection, by its name and number.
   *
   * @return null = there is none, or too much has changed since
   */
  @Nullable IndexWithChanges<SearchIndex.Vectors> vectors(String collection, long number);

  /** As above. */
  @Nullable IndexWithChanges<SearchIndex.Words> words(String collection, long number);

  /** See {@link SearchIndex#noWords}. */
  SearchIndex.Words noWords();
}
