package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Quantization;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The distinct vectors of a collection, identified by their hashes. A vector index stores each
 * vector once, however many documents share it, because many duplicates would crowd all other
 * vectors out of a search result.
 *
 * @param collection the collection number
 * @param dimension the number of dimensions of each vector
 * @param documents the number of documents in the collection, including those without a vector
 */
public record DistinctVectors(
    long collection,
    String name,
    int dimension,
    DistanceMetric metric,
    Quantization quantization,
    long documents)
    implements IndexedContent {

  static DistinctVectors of(StoredCollection collection, StateReader state) {
    return new DistinctVectors(
        collection.number(),
        collection.options().getName(),
        collection.options().getDimension(),
        collection.options().getMetric(),
        collection.options().getQuantization(),
        collection.documents(state));
  }

  @Override
  public String label() {
    return "%s-%s-%s-%s".formatted(collection, name, metric, dimension);
  }

  /** Returns the hash of the normalized vector, or {@link Hash128#ZERO} if the vector is empty. */
  static Hash128 hash(StoredCollection collection, List<Float> vector) {
    return vector.isEmpty()
        ? Hash128.ZERO
        : RecordHasher.hash(
            Similarity.encode(
                    Similarity.normalize(
                        collection.options().getMetric(), Similarity.toFloats(vector)))
                .array());
  }

  /**
   * Visits the IDs of the documents that have the given vector, in ID order, until the visitor
   * returns false.
   */
  static void documentIds(
      StateReader state, long collection, Hash128 vector, Predicate<Bytes> visitor) {
    Bytes prefix = Keyspace.documentsByVector(collection, vector);
    state.scanPrefix(
        ColumnFamily.DOCUMENT, prefix, (key, value) -> visitor.test(key.from(prefix.size())));
  }

  /**
   * Returns the IDs of the documents whose vector has the given hash, in ID order.
   *
   * @param limit the maximum number of IDs to return
   */
  public List<Bytes> documentIds(StateReader state, Hash128 vector, int limit) {
    var found = new ArrayList<Bytes>();
    documentIds(
        state,
        collection,
        vector,
        id -> {
          found.add(id);
          return found.size() < limit;
        });
    return found;
  }

  /**
   * Returns the vector of a document, which must have one. For the cosine metric, the vector is
   * normalized to unit length.
   */
  public float[] vector(StateReader state, Bytes id) {
    Bytes stored =
        Objects.requireNonNull(
            state.get(ColumnFamily.VECTOR, Keyspace.vectors(collection).concat(id)),
            "document is listed as having a vector, but the vector record is missing");
    return Similarity.normalize(metric, Similarity.toFloats(stored));
  }

  /**
   * Returns a page of distinct vector hashes in key order, starting after the given hash, or at the
   * beginning if it is null.
   */
  public List<Hash128> list(StateReader state, @Nullable Hash128 after, int limit) {
    Bytes prefix = Keyspace.documentsByVector(collection);
    var found = new ArrayList<Hash128>();
    while (found.size() < limit) {
      int before = found.size();
      Hash128 last = found.isEmpty() ? after : found.getLast();
      state.scan(
          ColumnFamily.DOCUMENT,
          last == null ? prefix : Keyspace.documentsByVector(collection, last).prefixEnd(),
          prefix.prefixEnd(),
          (key, value) -> {
            Hash128 next = Hash128.read(key.array(), prefix.size());
            if (found.size() > before && found.getLast().equals(next)) {
              // Restart the scan after this vector, to skip the other documents that share it.
              return false;
            }
            found.add(next);
            return found.size() < limit;
          });
      if (found.size() == before) {
        break;
      }
    }
    return found;
  }
}
