package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * What a comparison of all data on the nodes' disks has found.
 *
 * @param index of the log entry whose state was compared on all nodes
 * @param records compared so far, of all kinds
 * @param keys of them
 * @param bytes of the records
 * @param differences the first 1000
 * @param more there are others
 */
public record ScrubReport(
    Result result,
    long index,
    long records,
    long keys,
    long bytes,
    Duration took,
    List<Difference> differences,
    boolean more,
    List<Node> nodes) {
  /** How it ended. */
  public enum Result {
    /** There was none since the leader's process began. */
    NONE,
    RUNNING,
    /** All nodes have the same. */
    MATCH,
    DIFFER,
    /** No difference was found, and not all was compared. */
    NOT_CHECKED
  }

  /**
   * One node.
   *
   * @param reason what differs, or why it was not checked; empty when it has what the others have
   */
  public record Node(String name, Result result, String reason) {}

  /**
   * A record that is not the same on all nodes.
   *
   * @param kind key, document, index (what finds the document), collection, lease or session
   * @param collection of a document
   * @param key or the id
   * @param wrong nodes that have not what most have; empty = no majority says what is right
   * @param absent nodes that do not have it
   * @param unsound nodes where its content does not match its own checksum
   * @param parties who has the same, as {@code n1, n3 | n2}
   */
  public record Difference(
      String kind,
      String collection,
      Bytes key,
      List<String> wrong,
      List<String> absent,
      List<String> unsound,
      String parties) {
    public Difference {
      wrong = List.copyOf(wrong);
      absent = List.copyOf(absent);
      unsound = List.copyOf(unsound);
    }
  }

  public ScrubReport {
    differences = List.copyOf(differences);
    nodes = List.copyOf(nodes);
  }
}
