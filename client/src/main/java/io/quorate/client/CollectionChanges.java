package io.quorate.client;

import io.quorate.client.internal.DocumentCodec;
import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.AlterCollection;
import java.util.List;

/** Specifies how to {@linkplain DocumentCollection#alter alter} a collection. Immutable. */
public final class CollectionChanges extends WrappedValue {
  /** No changes. Add at least one with the {@code with} methods. */
  public static final CollectionChanges NONE = new CollectionChanges(AlterCollection.newBuilder());

  private CollectionChanges(AlterCollection.Builder message) {
    super(message.build());
  }

  private AlterCollection message() {
    return (AlterCollection) content;
  }

  /**
   * Returns a copy that adds indexes. Fields that already have an index are ignored.
   *
   * @param fields the field names or dotted paths, which replace any set earlier
   */
  public CollectionChanges withAddedIndexes(String... fields) {
    return new CollectionChanges(
        message().toBuilder().clearAddIndexes().addAllAddIndexes(List.of(fields)));
  }

  /**
   * Returns a copy that drops indexes.
   *
   * @param fields the field names or dotted paths, which replace any set earlier
   */
  public CollectionChanges withDroppedIndexes(String... fields) {
    return new CollectionChanges(
        message().toBuilder().clearDropIndexes().addAllDropIndexes(List.of(fields)));
  }

  /**
   * Returns a copy that sets the embedder. While the collection has vectors, the change is refused
   * if the model or the field differs; see {@link #withSameModel}.
   */
  public CollectionChanges withEmbedder(EmbedderConfig config) {
    return new CollectionChanges(message().toBuilder().setEmbedder(config.message()));
  }

  /**
   * Returns a copy that confirms that the new embedder produces the vectors that are stored, for
   * example because its model was only renamed.
   */
  public CollectionChanges withSameModel() {
    return new CollectionChanges(message().toBuilder().setSameModel(true));
  }

  /** {@return a copy that removes the embedder} */
  public CollectionChanges withoutEmbedder() {
    return new CollectionChanges(
        message().toBuilder().setEmbedder(io.quorate.proto.v1.EmbedderConfig.getDefaultInstance()));
  }

  /**
   * Returns a copy that sets the default for {@link SearchOptions#withCandidates}.
   *
   * @param candidates at most 10,000, or 0 to let the server choose
   * @throws IllegalArgumentException if the number is out of range
   */
  public CollectionChanges withCandidates(int candidates) {
    return new CollectionChanges(
        message().toBuilder().setCandidates(Ranges.candidates(candidates)));
  }

  /**
   * Returns a copy that sets the quantization. {@code OFF} takes effect immediately, and {@code
   * AUTO} as index segments are merged.
   */
  public CollectionChanges withQuantization(Quantization setting) {
    return new CollectionChanges(
        message().toBuilder().setQuantization(DocumentCodec.quantization(setting)));
  }
}
