package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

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
 * @param recall the measured recall of recent approximate searches on the responding node; empty if
 *     that node has measured none
 */
public record CollectionInfo(
    String name,
    CollectionOptions options,
    int analyzer,
    long createRevision,
    long documents,
    List<IndexProgress> indexing,
    List<String> buildingIndexes,
    Optional<RecallEstimate> recall) {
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

  /**
   * Reports the recall that a node has measured by repeating a sample of approximate searches
   * exactly. Immutable.
   *
   * @param value the mean fraction of the exact search's hits that were found, from 0 to 1
   * @param samples the number of searches that the mean is based on, from 1 to 200
   */
  public record RecallEstimate(double value, int samples) {}
}
