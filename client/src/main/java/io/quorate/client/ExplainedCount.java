package io.quorate.client;

/** Reports the result of {@link DocumentCollection#explainCount}. Immutable. */
public interface ExplainedCount {
  /** Returns the exact number of matching documents. */
  long count();

  /** Returns how the documents were found. */
  QueryExplanation explanation();
}
