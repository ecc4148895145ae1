package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * Describes a collection that exists or was just dropped. Immutable.
 *
 * @param options the current options
 * @param analyzer the version of the text analyzer; it is fixed at creation, and is 0 without text
 *     fields
 * @param createRevision the revision of the write that created the collection
 * @param documents the number of documents
 * @param indexing the progress of the collection's search indexes on the responding node
 * @param buildingIndexes the indexed fields whose indexes are still being built
 */
public record CollectionInfo(
    String name,
    CollectionOptions options,
    int analyzer,
    long createRevision,
    long documents,
    List<IndexProgress> indexing,
    List<String> buildingIndexes) {
  /** Creates a description, copying the lists. */
  public CollectionInfo {
    indexing = List.copyOf(indexing);
    buildingIndexes = List.copyOf(buildingIndexes);
  }

  /**
   * Reports the progress of a search index on one node. Immutable.
   *
   * @param kind the kind of index: {@code "vectors"}, or {@code "text"} for the full-text index
   * @param documents the number of documents indexed so far
   * @param remaining the estimated time until all documents are indexed; zero if unknown or if the
   *     index is complete
   */
  public record IndexProgress(String kind, long documents, Duration remaining) {}
}
