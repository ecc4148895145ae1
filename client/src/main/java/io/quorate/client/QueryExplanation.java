package io.quorate.client;

/**
 * Describes how a node found the documents that match a filter. Request it with {@link
 * DocumentQuery#withExplanation} or {@link DocumentCollection#explainCount}. Immutable.
 *
 * @param plan the plan, such as "collection scan"; the wording may change
 * @param documentsExamined the number of documents that were read to evaluate the filter and the
 *     order
 * @param indexEntriesExamined the number of entries that were read from field indexes, including
 *     those of abandoned plans
 */
public record QueryExplanation(String plan, long documentsExamined, long indexEntriesExamined) {}
