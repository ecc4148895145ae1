package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.proto.v1.Highlight;
import io.quorate.proto.v1.IndexProgress;
import io.quorate.proto.v1.RecallEstimate;
import io.quorate.store.Hash128;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Provides a node's local search indexes, which find documents without a full scan. The indexes are
 * derived from the state machine's data and may lag behind it. Thread-safe.
 */
public interface SearchIndex {
  /** The minimum collection size for a vector index. Below it, a scan is just as fast. */
  int MIN_VECTOR_DOCUMENTS = 2_000;

  /** An implementation that provides no search indexes, for data that has not been indexed yet. */
  SearchIndex NONE =
      new SearchIndex() {
        @Override
        public @Nullable VectorSnapshot vectorIndex(long collection, long changes, Runnable pause) {
          return null;
        }

        @Override
        public @Nullable TextSnapshot textIndex(long collection, long changes, Runnable pause) {
          return null;
        }

        @Override
        public TextSnapshot emptyTextIndex() {
          throw new IndexBehindException();
        }
      };

  /**
   * Returns a snapshot of a collection's vector index for searching the data as of a given change
   * log position.
   *
   * @param changes the change log position of the data, that is, the total number of changes
   *     applied
   * @param pause a callback that is invoked while the index is being opened, and may throw
   * @return the snapshot, or null if none is usable and the search must compare all vectors
   */
  @Nullable VectorSnapshot vectorIndex(long collection, long changes, Runnable pause);

  /**
   * Returns a snapshot of a collection's full-text index for searching the data as of change log
   * position {@code changes}. Returns null if no snapshot is usable at that position.
   */
  @Nullable TextSnapshot textIndex(long collection, long changes, Runnable pause);

  /**
   * Returns an empty full-text index, as a fallback for a collection whose index is missing or too
   * far behind. A search then builds a temporary in-memory index of all documents.
   */
  TextSnapshot emptyTextIndex();

  /** Returns the indexing progress of each index of a collection. */
  default List<IndexProgress> progress(long collection) {
    return List.of();
  }

  /** Offers an approximate search for a recall measurement. The supplier is not retained. */
  default void offerSample(RecallTarget target, Supplier<RecallSample> sample) {}

  /** Returns the measured recall of a collection, or empty if there is no recent measurement. */
  default Optional<RecallEstimate> recall(RecallTarget target) {
    return Optional.empty();
  }

  /** A point-in-time snapshot of an index. Not thread-safe. */
  interface IndexSnapshot extends AutoCloseable {
    /**
     * Returns the document updates that are known to be missing from this index snapshot, oldest
     * first. The database may have applied further updates.
     */
    List<DocumentUpdate> pendingUpdates();

    /**
     * Returns the change log position up to which {@link #pendingUpdates} is complete. The caller
     * must read any later changes from the change log.
     */
    long changes();

    @Override
    void close();
  }

  /**
   * A result of a nearest-neighbor search.
   *
   * @param vector the hash of the vector
   * @param documentId the ID of the only document that had the vector when it was indexed, or null
   *     if the IDs must be looked up in the state
   */
  record Neighbor(Hash128 vector, @Nullable Bytes documentId) {}

  /**
   * How a vector search trades speed for recall.
   *
   * @param candidates the size of the candidate list (HNSW's ef)
   * @param maxCandidates the size to which the list may grow if many vectors are almost equally
   *     near
   * @param mayQuantize whether quantized vectors may be compared
   */
  record Effort(int candidates, int maxCandidates, boolean mayQuantize) {}

  /** How a search used quantized vectors. If its segments differ, the last constant applies. */
  enum QuantizationUse {
    /** The segments are small, or quantization is turned off. */
    NOT_NEEDED,
    /** A segment is not quantized, because a sample showed errors that are too large. */
    REJECTED,
    /** The errors were too large for this query, so a segment was searched again without them. */
    ABANDONED,
    USED
  }

  /** A snapshot of a vector index, which supports approximate nearest-neighbor search. */
  interface VectorSnapshot extends IndexSnapshot {
    /**
     * Returns the number of candidates with which a search should start. Vectors with more
     * dimensions need more candidates for the same recall.
     */
    static int candidates(int dimension) {
      return 112 + dimension / 16;
    }

    /**
     * Returns the nearest {@link DistinctVectors}, nearest first, followed by any that may be tied
     * with them within rounding or quantization error. The result is approximate: it may miss
     * closer vectors, and may include vectors that no document has anymore. The caller must rescore
     * all of them.
     *
     * @param filter a filter on vector hashes, or null to accept all vectors
     * @param pause a callback that is invoked periodically and may throw to cancel the search
     */
    List<Neighbor> nearest(
        float[] query,
        int limit,
        Effort effort,
        @Nullable Predicate<Hash128> filter,
        Runnable pause);

    /** Returns how many vectors {@link #nearest} has compared, even if the filter aborted it. */
    long comparisons();

    /** Returns how {@link #nearest} has used quantized vectors. */
    QuantizationUse quantizationUse();
  }

  /** A snapshot of a full-text index. */
  interface TextSnapshot extends IndexSnapshot {
    /**
     * Returns the documents that best match the query, as of the state that {@code texts} reads
     * from. The documents and scores are the same however far the index lags behind.
     *
     * @param changed the IDs of all documents that changed since this snapshot; their text is read
     *     one document at a time
     * @param filter a filter that is evaluated only for documents that score high enough
     * @param pause a callback that is invoked periodically and may throw to cancel the search
     * @return the hits, ordered by descending score and then by ID
     * @throws IndexBehindException if the index is corrupt
     */
    List<SearchHit> search(
        TextQuery query,
        SortedSet<String> changed,
        Function<String, SortedMap<String, List<String>>> texts,
        int limit,
        Predicate<Bytes> filter,
        Runnable pause);

    /** Returns excerpts that highlight the query terms, at most one per field. */
    List<Highlight> excerpts(TextQuery query, SortedMap<String, List<String>> texts);
  }

  /**
   * A write or deletion of a document.
   *
   * @param change the change log counter
   * @param oldVector the hash of the previous vector, or {@link Hash128#ZERO} if there was none
   * @param newVector the hash of the new vector, or {@link Hash128#ZERO} if there is none; both
   *     hashes are zero if the vector did not change
   */
  record DocumentUpdate(long change, String id, Hash128 oldVector, Hash128 newVector) {}
}
