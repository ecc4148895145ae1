package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.document.SearchIndex.QuantizationUse;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Quantization;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchExplanation;
import io.quorate.proto.v1.SearchMethod;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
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
 * Executes one nearest-neighbor search.
 *
 * <p>Without an index, the search compares all vectors, so every node returns the same result for
 * the same state. With an index, it also compares the documents that changed after the index
 * snapshot. Scores are always computed from the stored vectors and are the same on every node.
 */
final class VectorSearch {
  /**
   * The number of documents read in one batch. It is small because each document may take a
   * megabyte.
   */
  private static final int READ_BATCH_SIZE = 8;

  /** The maximum size of a document record that is cached for the rest of the search. */
  private static final int MAX_CACHED_RECORD_BYTES = 4 << 10;

  /** The factor by which a search may exceed the automatic number of candidates. */
  private static final int MAX_WIDENING = 16;

  /** How the search was executed. All paths but the graph searches are exact. */
  private enum Path {
    FIELD_INDEX,
    EXACT_REQUESTED,
    NO_INDEX,
    UNREADABLE_INDEX,
    FILTER_TOO_SELECTIVE,
    TOO_FEW_HITS,
    GRAPH
  }

  private final StateReader state;
  private final StoredCollection collection;
  private final Similarity similarity;
  private final QueryContext context;
  private final boolean mustBeExact;

  /** The number of candidates that the request or the collection specifies, or 0. */
  private final int configuredCandidates;

  private final boolean mayBeSampled;
  private final Runnable pause;
  private final SearchIndexSet indexes;
  private final TreeSet<SearchHit> nearest = new TreeSet<>(SearchHit.ORDER);

  /** A cache of the small document records that were fetched by batched reads. */
  private final SortedMap<Bytes, DocumentRecord> records = new TreeMap<>();

  private int limit;
  private int visited;
  private long graphComparisons;
  private Path path = Path.NO_INDEX;
  private QuantizationUse quantizationUse = QuantizationUse.NOT_NEEDED;

  /** The size of the candidate list, or 0 if no graph was searched. */
  private int candidates;

  VectorSearch(
      QueryContext context, SearchDocuments request, SearchIndexSet indexes, Runnable pause) {
    float[] vector = Similarity.toFloats(request.getVectorList());
    validate(context.collection, vector);
    this.state = context.state;
    this.collection = context.collection;
    this.similarity = new Similarity(collection.options().getMetric(), vector);
    this.context = context;
    this.mustBeExact = request.getExact();
    this.configuredCandidates =
        request.getCandidates() > 0
            ? request.getCandidates()
            : collection.options().getCandidates();
    this.mayBeSampled = RecallSample.isEligible(request);
    this.pause = pause;
    this.indexes = indexes;
  }

  private static void validate(StoredCollection collection, float[] vector) {
    int dimension = collection.options().getDimension();
    if (dimension == 0) {
      throw new InvalidCommandException(
          "collection " + collection.options().getName() + " has no vectors to search");
    }
    if (vector.length == 0) {
      throw new InvalidCommandException("a search requires a vector or a text query");
    }
    if (vector.length != dimension) {
      throw new InvalidCommandException(
          "the vector has %s dimensions; collection %s has %s"
              .formatted(vector.length, collection.options().getName(), dimension));
    }
    if (!Similarity.isFinite(vector)) {
      throw new InvalidCommandException("the vector must contain only finite numbers");
    }
    if (collection.options().getMetric() == DistanceMetric.COSINE
        && Similarity.isNearlyZero(vector)) {
      throw new InvalidCommandException(
          "the vector is zero or nearly zero, so it has no direction for cosine similarity; use a"
              + " nonzero vector");
    }
  }

  /** Returns the nearest documents, nearest first. May be called only once. */
  SortedSet<SearchHit> find(int k) {
    limit = k;
    var lookup = new IndexLookup(context);
    SortedSet<Bytes> indexed = lookup.searchCandidates();
    if (indexed != null) {
      path = Path.FIELD_INDEX;
      indexed.forEach(id -> consider(id));
      return nearest;
    }
    path = mustBeExact ? Path.EXACT_REQUESTED : searchIndex();
    if (isExact()) {
      // Discard the partial results of an abandoned graph search.
      nearest.clear();
      if (lookup.isFasterThanScan()) {
        lookup.visit((_, id) -> consider(id));
        return nearest;
      }
      Bytes prefix = Keyspace.vectors(collection.number());
      byte[] vector = new byte[Float.BYTES * collection.options().getDimension()];
      state.scanPrefix(
          ColumnFamily.VECTOR,
          prefix,
          (key, value) -> {
            value.copyTo(vector);
            consider(key.from(prefix.size()), vector);
            return true;
          });
    } else if (mayBeSampled) {
      indexes.offerSample(RecallTarget.of(collection), this::sample);
    }
    return nearest;
  }

  private RecallSample sample(long revision) {
    return new RecallSample(
        collection, revision, similarity, context.isFiltered ? context.filter : null, nearest);
  }

  /** Returns whether the result is exact, meaning that no closer document was missed. */
  boolean isExact() {
    return path != Path.GRAPH;
  }

  /** Describes how {@link #find} was executed. */
  SearchExplanation explain() {
    return SearchExplanation.newBuilder()
        .setMethod(
            isExact()
                ? SearchMethod.SEARCH_METHOD_EXACT_SCAN
                : quantizationUse != QuantizationUse.USED
                    ? SearchMethod.SEARCH_METHOD_GRAPH
                    : SearchMethod.SEARCH_METHOD_QUANTIZED_GRAPH)
        .setReason(reason())
        .setVectorsCompared(graphComparisons + visited)
        .setCandidates(candidates)
        .build();
  }

  private String reason() {
    return switch (path) {
      case FIELD_INDEX ->
          "A field index narrowed the search to the documents that may match the filter.";
      case EXACT_REQUESTED -> "The request asked for an exact search.";
      case NO_INDEX ->
          collection.documents(state) < SearchIndex.MIN_VECTOR_DOCUMENTS
              ? String.format(
                  Locale.ROOT,
                  "The collection has fewer than %,d documents, so it needs no vector index.",
                  SearchIndex.MIN_VECTOR_DOCUMENTS)
              : "The node's vector index is still being built, or is too far behind the writes.";
      case UNREADABLE_INDEX -> "The node's vector index could not be read, and will be rebuilt.";
      case FILTER_TOO_SELECTIVE ->
          context.isFiltered
              ? "The graph search had to test so many documents against the filter that a scan is"
                  + " faster."
              : "The graph search met so many recently removed vectors that a scan is faster.";
      case TOO_FEW_HITS -> "The graph search found fewer than " + limit + " documents.";
      case GRAPH -> graphReason();
    };
  }

  private String graphReason() {
    if (!mayQuantize()) {
      return "The node has a vector index, and quantization is turned off.";
    }
    return switch (quantizationUse) {
      case NOT_NEEDED -> "The node has a vector index, and no searched segment is quantized.";
      case REJECTED ->
          "The node has a vector index. It is not quantized, because a sample showed that the"
              + " errors would exceed the differences between neighbors.";
      case ABANDONED ->
          "The node's quantized vectors could not tell this query's neighbors apart, so the graph"
              + " was searched again at full precision.";
      case USED ->
          "The node has a vector index with quantized segments. The hits were rescored at full"
              + " precision.";
    };
  }

  private boolean mayQuantize() {
    return collection.options().getQuantization() != Quantization.QUANTIZATION_OFF;
  }

  double distance(SearchHit found) {
    return similarity.distance(found.score());
  }

  /** Searches the vector index. Unless that succeeds, the caller must compare all vectors. */
  private Path searchIndex() {
    try (IndexWithPendingUpdates<SearchIndex.VectorSnapshot> snapshot =
        indexes.vectorIndex(collection.options().getName(), collection.number())) {
      if (snapshot == null) {
        return Path.NO_INDEX;
      }
      try {
        find(snapshot);
      } finally {
        graphComparisons = snapshot.index().comparisons();
      }
      if (nearest.size() < limit) {
        return Path.TOO_FEW_HITS;
      }
      quantizationUse = snapshot.index().quantizationUse();
      return Path.GRAPH;
    } catch (FilterTooSelectiveException e) {
      return Path.FILTER_TOO_SELECTIVE;
    } catch (UncheckedIOException e) {
      return Path.UNREADABLE_INDEX;
    }
  }

  private void find(IndexWithPendingUpdates<SearchIndex.VectorSnapshot> snapshot) {
    int automatic =
        Math.max(
            3 * limit, SearchIndex.VectorSnapshot.candidates(collection.options().getDimension()));
    candidates = configuredCandidates > 0 ? Math.max(limit, configuredCandidates) : automatic;
    // A higher number must never find less than the automatic one, and a lower one asks for speed.
    int maxCandidates =
        candidates < automatic
            ? candidates
            : Math.max(candidates, Math.min(Limits.CANDIDATES, MAX_WIDENING * automatic));
    List<SearchIndex.Neighbor> neighbors =
        snapshot
            .index()
            .nearest(
                similarity.normalize(),
                limit,
                new SearchIndex.Effort(candidates, maxCandidates, mayQuantize()),
                context.isFiltered || !snapshot.removedVectors().isEmpty()
                    ? new CandidateFilter(snapshot.removedVectors())
                    : null,
                pause);
    for (int i = 0; i < neighbors.size(); i += READ_BATCH_SIZE) {
      compare(neighbors.subList(i, Math.min(neighbors.size(), i + READ_BATCH_SIZE)));
    }
    snapshot.changed().forEach(id -> consider(Bytes.utf8(id)));
  }

  private void compare(List<SearchIndex.Neighbor> found) {
    List<Bytes> documentIds =
        found.stream().map(SearchIndex.Neighbor::documentId).filter(Objects::nonNull).toList();
    List<@Nullable Bytes> documents =
        getAll(ColumnFamily.DOCUMENT, Keyspace::documents, documentIds);
    List<@Nullable Bytes> vectors = getAll(ColumnFamily.VECTOR, Keyspace::vectors, documentIds);
    int next = 0;
    for (SearchIndex.Neighbor neighbor : found) {
      Bytes documentId = neighbor.documentId();
      Bytes document = documentId == null ? null : documents.get(next);
      Bytes vector = documentId == null ? null : vectors.get(next++);
      if (documentId != null && document != null && vector != null) {
        DocumentRecord record = DocumentRecord.decode(document);
        if (record.vector().equals(neighbor.vector())) {
          if (document.size() <= MAX_CACHED_RECORD_BYTES) {
            records.put(documentId, record);
          }
          consider(documentId, vector.array());
          continue;
        }
      }
      DistinctVectors.documentIds(state, collection.number(), neighbor.vector(), this::consider);
    }
  }

  private List<@Nullable Bytes> getAll(
      ColumnFamily columnFamily, LongFunction<Bytes> prefix, List<Bytes> documents) {
    Bytes keyPrefix = prefix.apply(collection.number());
    return state.getAll(columnFamily, documents.stream().map(keyPrefix::concat).toList());
  }

  /**
   * Aborts an index search when so few documents match the filter that comparing all vectors is
   * faster.
   */
  private static final class FilterTooSelectiveException extends RuntimeException {
    FilterTooSelectiveException() {
      super("too few documents match", null, false, false);
    }
  }

  /**
   * The predicate that the index search applies to each candidate vector. It accepts a vector if
   * some existing document has that vector and matches the query's filter.
   */
  private final class CandidateFilter implements Predicate<Hash128> {
    private final Set<Hash128> removedVectors;
    private final long limit = 1000 + collection.documents(state) / 8;
    private int evaluations;
    private int rejections;

    CandidateFilter(Set<Hash128> removedVectors) {
      this.removedVectors = removedVectors;
    }

    @Override
    public boolean test(Hash128 vector) {
      if (!context.isFiltered && !removedVectors.contains(vector)) {
        return true;
      }
      DocumentQuery.pausePeriodically(++evaluations, pause);
      boolean[] found = {false};
      DistinctVectors.documentIds(
          state,
          collection.number(),
          vector,
          id -> {
            found[0] = !context.isFiltered || context.matches(record(id));
            return !found[0];
          });
      if (!found[0] && ++rejections > limit) {
        throw new FilterTooSelectiveException();
      }
      return found[0];
    }
  }

  private boolean consider(Bytes id) {
    Bytes vector = state.get(ColumnFamily.VECTOR, Keyspace.vectors(collection.number()).concat(id));
    return vector == null || consider(id, vector.array());
  }

  /**
   * Adds a document to the result if it is close enough and matches the filter. The filter is
   * evaluated last, because most vectors are ruled out by distance alone.
   *
   * @return false if the vector is too far away, which also rules out documents with the same
   *     vector and a higher ID
   */
  private boolean consider(Bytes id, byte[] vector) {
    DocumentQuery.pausePeriodically(++visited, pause);
    var candidate = new SearchHit(similarity.score(vector), id);
    if (nearest.size() == limit && SearchHit.ORDER.compare(candidate, nearest.last()) >= 0) {
      return false;
    }
    if (!context.isFiltered || context.matches(record(id))) {
      nearest.add(candidate);
      if (nearest.size() > limit) {
        nearest.removeLast();
      }
    }
    return true;
  }

  /** Returns the record of a document in the search result. */
  DocumentRecord record(Bytes id) {
    DocumentRecord cached = records.get(id);
    return cached != null ? cached : collection.record(state, id);
  }
}
