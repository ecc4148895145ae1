package io.quorate.client;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Specifies how to {@linkplain DocumentCollection#alter alter} a collection. Immutable.
 *
 * @param addIndexes the metadata fields to index; those that already have an index are ignored
 * @param dropIndexes the metadata fields whose indexes are dropped
 * @param embedder the new embedder, if any
 * @param removeEmbedder whether to remove the embedder
 * @param candidates the new {@link CollectionOptions#candidates}, if any
 * @param quantization the new quantization setting, if any
 */
public record CollectionChanges(
    List<String> addIndexes,
    List<String> dropIndexes,
    Optional<EmbedderConfig> embedder,
    boolean removeEmbedder,
    OptionalInt candidates,
    Optional<Quantization> quantization) {
  /** No changes. Add at least one with the {@code with} methods. */
  public static final CollectionChanges NONE =
      new CollectionChanges(
          List.of(), List.of(), Optional.empty(), false, OptionalInt.empty(), Optional.empty());

  /**
   * Validates the changes, and copies the lists.
   *
   * @throws IllegalArgumentException if the embedder is both set and removed, or candidates is
   *     negative
   */
  public CollectionChanges {
    if (embedder.isPresent() && removeEmbedder) {
      throw new IllegalArgumentException("the embedder cannot be both set and removed");
    }
    candidates.ifPresent(CollectionOptions::checkCandidates);
    addIndexes = List.copyOf(addIndexes);
    dropIndexes = List.copyOf(dropIndexes);
  }

  /**
   * Returns a copy that adds indexes.
   *
   * @param fields the field names or dotted paths, which replace any set earlier
   */
  public CollectionChanges withAddedIndexes(String... fields) {
    return new CollectionChanges(
        List.of(fields), dropIndexes, embedder, removeEmbedder, candidates, quantization);
  }

  /**
   * Returns a copy that drops indexes.
   *
   * @param fields the field names or dotted paths, which replace any set earlier
   */
  public CollectionChanges withDroppedIndexes(String... fields) {
    return new CollectionChanges(
        addIndexes, List.of(fields), embedder, removeEmbedder, candidates, quantization);
  }

  /** Returns a copy that sets the embedder. Stored vectors are not recomputed. */
  public CollectionChanges withEmbedder(EmbedderConfig config) {
    return new CollectionChanges(
        addIndexes, dropIndexes, Optional.of(config), false, candidates, quantization);
  }

  /** {@return a copy that removes the embedder} */
  public CollectionChanges withoutEmbedder() {
    return new CollectionChanges(
        addIndexes, dropIndexes, Optional.empty(), true, candidates, quantization);
  }

  /**
   * Returns a copy that sets the default for {@link SearchOptions#withCandidates}.
   *
   * @param count at most 10,000, or 0 to let the server choose
   * @throws IllegalArgumentException if the count is negative
   */
  public CollectionChanges withCandidates(int count) {
    return new CollectionChanges(
        addIndexes, dropIndexes, embedder, removeEmbedder, OptionalInt.of(count), quantization);
  }

  /**
   * Returns a copy that sets the quantization. {@code OFF} takes effect immediately, and {@code
   * AUTO} as index segments are merged.
   */
  public CollectionChanges withQuantization(Quantization setting) {
    return new CollectionChanges(
        addIndexes, dropIndexes, embedder, removeEmbedder, candidates, Optional.of(setting));
  }
}
