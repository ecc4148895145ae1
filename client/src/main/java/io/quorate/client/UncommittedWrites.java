package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Describes the writes that a member has in its log, but that are not known to be committed. A
 * forced recovery from the loss of a majority commits these writes, although they may never have
 * been acknowledged. Immutable.
 *
 * @param operations the number of client operations on keys and documents
 * @param targets the first 100 distinct keys, ranges, documents or collections that the writes may
 *     change
 * @param truncated whether there are more targets than those listed
 */
public record UncommittedWrites(long operations, List<Target> targets, boolean truncated) {
  /**
   * Identifies a key, a key range, a document or an entire collection. Immutable.
   *
   * @param collection the name of the collection; empty for a key or a key range
   * @param key the key, the start of the range or the document ID; empty for all documents of the
   *     collection
   * @param end the exclusive end of the range, present only for a range; an empty byte string means
   *     no upper bound
   */
  public record Target(Optional<String> collection, Bytes key, Optional<Bytes> end) {}

  /** Creates a description, copying the list of targets. */
  public UncommittedWrites {
    targets = List.copyOf(targets);
  }
}
