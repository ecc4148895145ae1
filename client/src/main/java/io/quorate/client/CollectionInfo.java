package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Describes a collection that exists or was just dropped. Immutable. */
public interface CollectionInfo {
  /** Returns the collection's own name, also if it was described through an alias. */
  String name();

  /** Returns the aliases that refer to the collection, in order. */
  List<String> aliases();

  /** Returns the current options. */
  CollectionOptions options();

  /** Returns the version of the text analyzer, fixed at creation; 0 without text fields. */
  int analyzer();

  /** Returns the revision of the write that created the collection. */
  long createRevision();

  /** Returns the number of documents. */
  long documents();

  /** Returns the progress of the collection's search indexes on the responding node. */
  List<IndexProgress> indexing();

  /** Returns the indexed fields whose indexes are still being built. */
  List<String> buildingIndexes();

  /**
   * Returns the measured recall of recent approximate searches on the responding node; empty if
   * that node has measured none.
   */
  Optional<RecallEstimate> recall();

  /** Reports the progress of a search index on one node. Immutable. */
  interface IndexProgress {
    /** Returns the kind of index: {@code "vectors"}, or {@code "text"} for the full-text index. */
    String kind();

    /** Returns the number of documents indexed so far. */
    long documents();

    /** Returns the estimated time until the index is complete; zero if unknown or complete. */
    Duration remaining();
  }

  /**
   * Reports the recall that a node has measured by repeating a sample of approximate searches
   * exactly. Immutable.
   */
  interface RecallEstimate {
    /** Returns the mean fraction of the exact search's hits that were found, from 0 to 1. */
    double value();

    /** Returns the number of searches that the mean is based on, from 1 to 200. */
    int samples();
  }
}
