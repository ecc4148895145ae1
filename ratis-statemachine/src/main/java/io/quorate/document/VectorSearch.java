package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Filter;
import io.quorate.command.InvalidCommandException;
import io.quorate.proto.v1.Metric;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The documents whose vectors are nearest to another one.
 *
 * <p>Without an index they are found by comparing with all: of one state every node finds the same.
 * With one, those that changed since it was made are compared, too. Scores are of the stored vector
 * always, and the same on every node.
 */
final class VectorSearch {
  /** Documents that are read together: each may take a megabyte. */
  private static final int AT_ONCE = 8;

  /** Bytes of a document that is kept until it is asked for again. */
  private static final int SMALL = 4 << 10;

  private final StateReader state;
  private final StoredCollection collection;
  private final Similarity similarity;
  private final Filter filter;
  private final boolean isFiltered;
  private final boolean mustBeExact;
  private final Runnable pause;
  private final Indexes indexes;
  private final TreeSet<SearchHit> nearest = new TreeSet<>(SearchHit.ORDER);

  /** Small ones that have been read together. */
  private final SortedMap<Bytes, DocumentRecord> records = new TreeMap<>();

  private int most;
  private int seen;
  private boolean isExact = true;

  VectorSearch(
      StateReader state,
      StoredCollection collection,
      SearchDocuments request,
      Indexes indexes,
      Runnable pause) {
    float[] vector = Similarity.numbers(request.getVectorList());
    check(collection, vector);
    this.state = state;
    this.collection = collection;
    this.similarity = new Similarity(collection.options().getMetric(), vector);
    this.filter = Filter.of(request.getFilter());
    this.isFiltered = request.getFilter().getFieldsCount() > 0;
    this.mustBeExact = request.getExact();
    this.pause = pause;
    this.indexes = indexes;
  }

  private static void check(StoredCollection collection, float[] vector) {
    int dimension = collection.options().getDimension();
    if (dimension == 0) {
      throw new InvalidCommandException(
          "collection " + collection.options().getName() + " has no vectors to search");
    }
    if (vector.length == 0) {
      throw new InvalidCommandException("give a vector to search for, or a text");
    }
    if (vector.length != dimension) {
      throw new InvalidCommandException(
          "the vector has %d dimensions; collection %s has %d"
              .formatted(vector.length, collection.options().getName(), dimension));
    }
    if (!Similarity.isFinite(vector)) {
      throw new InvalidCommandException("the vector must hold finite numbers");
    }
    if (collection.options().getMetric() == Metric.COSINE && Similarity.isNearlyZero(vector)) {
      throw new InvalidCommandException(
          "the vector is zero, or nearly so: it has no direction, which cosine compares");
    }
  }

  /** Once; nearest first. */
  SortedSet<SearchHit> find(int wanted) {
    most = wanted;
    SortedSet<Bytes> indexed = new FieldIndex(collection).find(state, filter);
    if (indexed != null) {
      indexed.forEach(id -> consider(id));
    } else if (!mustBeExact && findNearby()) {
      isExact = false;
    } else {
      Bytes prefix = Keyspace.vectors(collection.number());
      state.scanPrefix(
          ColumnFamily.VECTOR,
          prefix,
          (key, value) -> {
            consider(key.from(prefix.size()), value.bytes());
            return true;
          });
    }
    return nearest;
  }

  /** Whether no nearer document exists than those that were found. */
  boolean isExact() {
    return isExact;
  }

  double distance(SearchHit found) {
    return similarity.distance(found.score());
  }

  /** False when there may be more than the index tells; then nothing is found. */
  private boolean findNearby() {
    try (IndexWithChanges<SearchIndex.Vectors> nearby =
        indexes.vectors(collection.options().getName(), collection.number())) {
      if (nearby != null) {
        find(nearby);
      }
    } catch (TooRareException | UncheckedIOException e) {
      nearest.clear(); // all vectors are compared instead
    }
    if (nearest.size() < most) {
      nearest.clear();
    }
    return !nearest.isEmpty();
  }

  private void find(IndexWithChanges<SearchIndex.Vectors> nearby) {
    List<SearchIndex.Near> all =
        nearby
            .index()
            .nearest(
                similarity.essence(),
                most,
                Math.max(
                    3 * most, SearchIndex.Vectors.candidates(collection.options().getDimension())),
                isFiltered || !nearby.left().isEmpty() ? new Wanted(nearby.left()) : null);
    for (int i = 0; i < all.size(); i += AT_ONCE) {
      compare(all.subList(i, Math.min(all.size(), i + AT_ONCE)));
    }
    nearby.changed().forEach(id -> consider(Bytes.utf8(id)));
  }

  private void compare(List<SearchIndex.Near> found) {
    List<Bytes> holders =
        found.stream().map(SearchIndex.Near::holder).filter(Objects::nonNull).toList();
    List<@Nullable Bytes> documents = getAll(ColumnFamily.DOCUMENT, Keyspace::documents, holders);
    List<@Nullable Bytes> vectors = getAll(ColumnFamily.VECTOR, Keyspace::vectors, holders);
    int next = 0;
    for (SearchIndex.Near each : found) {
      Bytes holder = each.holder();
      Bytes document = holder == null ? null : documents.get(next);
      Bytes vector = holder == null ? null : vectors.get(next++);
      if (holder != null && document != null && vector != null) {
        DocumentRecord record = DocumentRecord.decode(document);
        if (record.vector().equals(each.vector())) {
          if (document.size() <= SMALL) {
            records.put(holder, record);
          }
          consider(holder, vector);
          continue;
        }
      }
      DistinctVectors.holders(state, collection.number(), each.vector(), this::consider);
    }
  }

  private List<@Nullable Bytes> getAll(
      ColumnFamily space, LongFunction<Bytes> prefix, List<Bytes> documents) {
    Bytes all = prefix.apply(collection.number());
    return state.getAll(space, documents.stream().map(all::plus).toList());
  }

  /** So few documents match that it is quicker to compare all vectors. */
  private static final class TooRareException extends RuntimeException {
    TooRareException() {
      super("too few documents match", null, false, false);
    }
  }

  /** Asks the filter of each vector that the index comes by. */
  private final class Wanted implements Predicate<Hash128> {
    private final Set<Hash128> left;
    private final long most = 1000 + collection.documents(state) / 8;
    private int asked;

    Wanted(Set<Hash128> left) {
      this.left = left;
    }

    @Override
    public boolean test(Hash128 vector) {
      if (!isFiltered && !left.contains(vector)) {
        return true;
      }
      DocumentQuery.pauseAt(++asked, pause);
      if (asked > most) {
        throw new TooRareException();
      }
      boolean[] found = {false};
      DistinctVectors.holders(
          state,
          collection.number(),
          vector,
          id -> {
            found[0] = !isFiltered || filter.matches(record(id).fields(state));
            return !found[0];
          });
      return found[0];
    }
  }

  private boolean consider(Bytes id) {
    Bytes vector = state.get(ColumnFamily.VECTOR, Keyspace.vectors(collection.number()).plus(id));
    return vector == null || consider(id, vector);
  }

  /**
   * The filter is asked last: of most vectors it is enough to know that they are too far away.
   *
   * @return false when it is too far away; so are then others with the same vector and a later id
   */
  private boolean consider(Bytes id, Bytes vector) {
    DocumentQuery.pauseAt(++seen, pause);
    var candidate = new SearchHit(similarity.score(vector), id);
    if (nearest.size() == most && SearchHit.ORDER.compare(candidate, nearest.last()) >= 0) {
      return false;
    }
    if (!isFiltered || filter.matches(record(id).fields(state))) {
      nearest.add(candidate);
      if (nearest.size() > most) {
        nearest.removeLast();
      }
    }
    return true;
  }

  /** Of a document that was found. */
  DocumentRecord record(Bytes id) {
    DocumentRecord known = records.get(id);
    return known != null ? known : collection.record(state, id);
  }
}
