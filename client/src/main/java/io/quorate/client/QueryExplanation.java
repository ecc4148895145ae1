package io.quorate.client;

/**
 * Describes how a node found the documents that match a filter. Request it with {@link
 * DocumentQuery#withExplanation} or {@link DocumentCollection#explainCount}. Immutable.
 */
public interface QueryExplanation {
  /** Returns the plan, such as "collection scan"; the wording may change. */
  String plan();

  /** Returns the number of documents that were read to evaluate the filter and the order. */
  long documentsExamined();

  /** Returns the number of field index entries that were read, even by abandoned plans. */
  long indexEntriesExamined();
}
