package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * Reports the progress or the result of a scrub, which compares all data on the nodes' disks.
 * Immutable.
 */
public interface ScrubReport {
  /** Returns the overall result. */
  Result result();

  /** Returns the log index at which the nodes' states were compared. */
  long index();

  /** Returns the number of records of all kinds compared so far. */
  long records();

  /** Returns the number of keys among those records. */
  long keys();

  /** Returns the size of those records, in bytes. */
  long bytes();

  /** Returns the duration of the scrub so far. */
  Duration duration();

  /** Returns the first 1,000 records that differ. */
  List<Difference> differences();

  /** Returns whether there are more differences than those listed. */
  boolean truncated();

  /** Returns the result for each node. */
  List<Node> nodes();

  /**
   * The result of a scrub (a comparison of the data on all nodes), either overall or for one node.
   */
  enum Result {
    /**
     * No scrub (a comparison of the data on all nodes) has run since the leader's process started.
     */
    NONE,
    /** The comparison of the nodes' data is in progress. */
    RUNNING,
    /** The nodes have identical data. */
    MATCH,
    /** At least one difference was found. */
    MISMATCH,
    /** No difference was found, but some data was not compared. */
    NOT_CHECKED
  }

  /** Reports the result of a scrub for one node. Immutable. */
  interface Node {
    /** Returns the name of the node. */
    String name();

    /** Returns the result for the node. */
    Result result();

    /** Returns what differs, or why the node was not checked; empty if its data matches. */
    String reason();
  }

  /** Describes a record that is not identical on all nodes. Immutable. */
  interface Difference {
    /**
     * Returns the kind of record; one of {@code "key"}, {@code "document"}, {@code "index"} (an
     * index entry of a document), {@code "collection"}, {@code "lease"}, {@code "session"} and
     * {@code "idempotency-key"}.
     */
    String kind();

    /** Returns the collection, if the record belongs to a document. */
    String collection();

    /** Returns the key or ID of the record. */
    Bytes key();

    /** Returns the nodes that differ from the majority; empty if there is no majority. */
    List<String> divergent();

    /** Returns the nodes that lack the record. */
    List<String> absent();

    /** Returns the nodes on which the record does not match its own checksum. */
    List<String> corrupt();

    /** Returns the groups of nodes that agree with each other, such as {@code n1, n3 | n2}. */
    String groups();
  }
}
