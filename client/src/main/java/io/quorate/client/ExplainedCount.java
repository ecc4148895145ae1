package io.quorate.client;

/**
 * Reports the result of {@link DocumentCollection#explainCount}. Immutable.
 *
 * @param count the exact number of matching documents
 * @param explanation how the documents were found
 */
public record ExplainedCount(long count, QueryExplanation explanation) {}
