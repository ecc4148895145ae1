package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Specifies how to {@linkplain DocumentCollection#alter alter} a collection. Immutable.
 *
 * @param addIndexes the metadata fields to index; those that already have an index are ignored
 * @param dropIndexes the metadata fields whose indexes are dropped
 * @param embedder the new embedder, if any
 * @param removeEmbedder whether to remove the embedder
 */
public record CollectionChanges(
    List<String> addIndexes,
    List<String> dropIndexes,
    Optional<EmbedderConfig> embedder,
    boolean removeEmbedder) {
  /** No changes. Add at least one with the {@code with} methods. */
  public static final CollectionChanges NONE =
      new CollectionChanges(List.of(), List.of(), Optional.empty(), false);

  /**
   * Validates the changes, and copies the lists.
   *
   * @throws IllegalArgumentException if the embedder is both set and removed
   */
  public CollectionChanges {
    if (embedder.isPresent() && removeEmbedder) {
      throw new IllegalArgumentException("the embedder cannot be both set and removed");
    }
    addIndexes = List.copyOf(addIndexes);
    dropIndexes = List.copyOf(dropIndexes);
  }

  /**
   * Returns a copy that adds indexes.
   *
   * @param fields the field names or dotted paths, which replace any set earlier
   */
  public CollectionChanges withAddedIndexes(String... fields) {
    return new CollectionChanges(List.of(fields), dropIndexes, embedder, removeEmbedder);
  }

  /**
   * Returns a copy that drops indexes.
   *
   * @param fields the field names or dotted paths, which replace any set earlier
   */
  public CollectionChanges withDroppedIndexes(String... fields) {
    return new CollectionChanges(addIndexes, List.of(fields), embedder, removeEmbedder);
  }

  /** Returns a copy that sets the embedder. Stored vectors are not recomputed. */
  public CollectionChanges withEmbedder(EmbedderConfig config) {
    return new CollectionChanges(addIndexes, dropIndexes, Optional.of(config), false);
  }

  /** {@return a copy that removes the embedder} */
  public CollectionChanges withoutEmbedder() {
    return new CollectionChanges(addIndexes, dropIndexes, Optional.empty(), true);
  }
}
