package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Describes the writes that a member has in its log, but that are not known to be committed. A
 * forced recovery from the loss of a majority commits these writes, although they may never have
 * been acknowledged. Immutable.
 */
public interface UncommittedWrites {
  /** Returns the number of client operations on keys and documents. */
  long operations();

  /** Returns the first 100 distinct keys, ranges, documents or collections that may change. */
  List<Target> targets();

  /** Returns whether there are more targets than those listed. */
  boolean truncated();

  /** Identifies a key, a key range, a document or an entire collection. Immutable. */
  interface Target {
    /** Returns the name of the collection; empty for a key or a key range. */
    Optional<String> collection();

    /**
     * Returns the key, the start of the range or the document ID; empty for all documents of the
     * collection.
     */
    Bytes key();

    /**
     * Returns the exclusive end of the range, present only for a range; an empty byte string means
     * no upper bound.
     */
    Optional<Bytes> end();
  }
}
