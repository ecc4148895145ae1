package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.Metric;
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
 * The different vectors of a collection, by their hashes. An index has each of them once, however
 * many documents share it: many equal ones would hide all others from a search.
 *
 * @param collection its number
 * @param dimension of the vectors
 * @param documents of the collection, with vectors and without
 */
public record DistinctVectors(
    long collection, String name, int dimension, Metric metric, long documents)
    implements IndexedContent {

  static DistinctVectors of(StoredCollection collection, StateReader state) {
    return new DistinctVectors(
        collection.number(),
        collection.options().getName(),
        collection.options().getDimension(),
        collection.options().getMetric(),
        collection.documents(state));
  }

  @Override
  public String label() {
    return "%d-%s-%s-%d".formatted(collection, name, metric, dimension);
  }

  /** ZERO for none. */
  static Hash128 hash(StoredCollection collection, List<Float> vector) {
    return vector.isEmpty()
        ? Hash128.ZERO
        : RecordHasher.hash(
            Similarity.store(
                    Similarity.essence(
                        collection.options().getMetric(), Similarity.numbers(vector)))
                .array());
  }

  /** Shows the ids of those who have the vector, in their order, until the visitor says false. */
  static void holders(
      StateReader state, long collection, Hash128 vector, Predicate<Bytes> visitor) {
    Bytes prefix = Keyspace.vectorHolders(collection, vector);
    state.scanPrefix(
        ColumnFamily.DOCUMENT, prefix, (key, value) -> visitor.test(key.from(prefix.size())));
  }

  /**
   * The first documents that have the vector with this hash.
   *
   * @param most ids that are answered
   */
  public List<Bytes> holders(StateReader state, Hash128 vector, int most) {
    var found = new ArrayList<Bytes>();
    holders(
        state,
        collection,
        vector,
        id -> {
          found.add(id);
          return found.size() < most;
        });
    return found;
  }

  /** The vector of a document that has one; for cosine with length 1. */
  public float[] vector(StateReader state, Bytes id) {
    Bytes stored =
        Objects.requireNonNull(
            state.get(ColumnFamily.VECTOR, Keyspace.vectors(collection).plus(id)),
            "a holder without its vector");
    return Similarity.essence(metric, Similarity.numbers(stored));
  }

  /** The hashes of the first vectors, in their order. */
  public List<Hash128> list(StateReader state, @Nullable Hash128 after, int most) {
    Bytes all = Keyspace.vectorHolders(collection);
    var found = new ArrayList<Hash128>();
    while (found.size() < most) {
      int before = found.size();
      Hash128 last = found.isEmpty() ? after : found.getLast();
      state.scan(
          ColumnFamily.DOCUMENT,
          last == null ? all : Keyspace.vectorHolders(collection, last).prefixEnd(),
          all.prefixEnd(),
          (key, value) -> {
            Hash128 next = Hash128.read(key.array(), all.size());
            if (found.size() > before && found.getLast().equals(next)) {
              return false; // jumps over the others that have it
            }
            found.add(next);
            return found.size() < most;
          });
      if (found.size() == before) {
        break;
      }
    }
    return found;
  }
}
