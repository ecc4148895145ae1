package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Writes that a member has logged, and that no member who answers knows to be committed. A recovery
 * puts them into force, although they may never have been acknowledged.
 *
 * @param operations of clients, on keys and documents
 * @param targets what they may change, each once; the first 100
 * @param truncated there are more targets
 */
public record UncommittedWrites(long operations, List<Target> targets, boolean truncated) {
  /**
   * A key, a range of keys, a document, or a whole collection.
   *
   * @param collection empty = {@code key} is a key; else {@code key} is the id of a document in it,
   *     or empty for any of them
   * @param end of a range that begins with {@code key}, exclusive; no bytes = to the last key
   */
  public record Target(String collection, Bytes key, Optional<Bytes> end) {}

  public UncommittedWrites {
    targets = List.copyOf(targets);
  }
}
