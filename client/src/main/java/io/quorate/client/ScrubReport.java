package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * Reports the progress or the result of a scrub, which compares all data on the nodes' disks.
 * Immutable.
 *
 * @param result the overall result
 * @param index the log index at which the nodes' states were compared
 * @param records the number of records of all kinds compared so far
 * @param keys the number of keys among those records
 * @param bytes the size of those records, in bytes
 * @param duration the duration of the scrub so far
 * @param differences the first 1,000 records that differ
 * @param truncated whether there are more differences than those listed
 * @param nodes the result for each node
 */
public record ScrubReport(
    Result result,
    long index,
    long records,
    long keys,
    long bytes,
    Duration duration,
    List<Difference> differences,
    boolean truncated,
    List<Node> nodes) {
  /**
   * The result of a scrub (a comparison of the data on all nodes), either overall or for one node.
   */
  public enum Result {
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

  /**
   * Reports the result of a scrub for one node. Immutable.
   *
   * @param reason a description of what differs, or of why the node was not checked; empty if its
   *     data matches
   */
  public record Node(String name, Result result, String reason) {}

  /**
   * Describes a record that is not identical on all nodes. Immutable.
   *
   * @param kind the kind of record; one of {@code "key"}, {@code "document"}, {@code "index"} (an
   *     index entry of a document), {@code "collection"}, {@code "lease"}, {@code "session"} and
   *     {@code "idempotency-key"}
   * @param collection the collection, if the record belongs to a document
   * @param key the key or ID of the record
   * @param divergent the nodes that differ from the majority; empty if there is no majority
   * @param absent the nodes that lack the record
   * @param corrupt the nodes on which the record does not match its own checksum
   * @param groups the groups of nodes that agree with each other; an example is {@code n1, n3 | n2}
   */
  public record Difference(
      String kind,
      String collection,
      Bytes key,
      List<String> divergent,
      List<String> absent,
      List<String> corrupt,
      String groups) {
    /** Creates a difference, copying the lists. */
    public Difference {
      divergent = List.copyOf(divergent);
      absent = List.copyOf(absent);
      corrupt = List.copyOf(corrupt);
    }
  }

  /** Creates a report, copying the lists. */
  public ScrubReport {
    differences = List.copyOf(differences);
    nodes = List.copyOf(nodes);
  }
}
