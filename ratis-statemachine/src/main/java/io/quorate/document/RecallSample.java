package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Filter;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.store.StateReader;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.OptionalDouble;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * An approximate search whose recall a {@link RecallScan} can measure later.
 *
 * <p>The scan reads newer states than the search did. Documents that were written or deleted in
 * between are therefore left out of both the approximate and the exact result. The remaining
 * documents are the same in all of those states, so no snapshot has to stay open.
 *
 * <p>A sample holds a user's query, so it must never be logged or stored. Not thread-safe.
 */
public final class RecallSample {
  /** The maximum size of a filter that a sample keeps in memory. */
  private static final int MAX_FILTER_BYTES = 4 << 10;

  private final StoredCollection collection;
  private final long revision;
  private final Similarity similarity;
  private final @Nullable Filter filter;

  /** The scores of the search's hits, in ascending order. Hits with equal scores are equivalent. */
  private final double[] hits;

  /** The positions in {@link #hits} for which the scan has found an unchanged document. */
  private final BitSet unchangedHits = new BitSet();

  /** The highest scores that the scan has found, at most one for each hit. */
  private final PriorityQueue<Double> exact = new PriorityQueue<>();

  /**
   * Creates a sample of a search that has at least one hit.
   *
   * @param revision the revision of the state that was searched
   */
  RecallSample(
      StoredCollection collection,
      long revision,
      Similarity similarity,
      @Nullable Filter filter,
      Collection<SearchHit> hits) {
    this.collection = collection;
    this.revision = revision;
    this.similarity = similarity;
    this.filter = filter;
    this.hits = hits.stream().mapToDouble(SearchHit::score).sorted().toArray();
  }

  /**
   * Returns whether a search may be sampled. A search that asks for an explanation is an
   * experiment, which must not distort the recall of the application's searches.
   */
  static boolean isEligible(SearchDocuments request) {
    return !request.getExplain() && request.getFilter().getSerializedSize() <= MAX_FILTER_BYTES;
  }

  /** Adds a document to the exact search. Only documents that can affect the recall are read. */
  void compare(StateReader state, Bytes id, byte[] vector) {
    double score = similarity.score(vector);
    if (score < hits[0]) {
      return;
    }
    int hit = unclaimedHit(score);
    if (hit < 0 && exact.size() == hits.length && score <= exact.element()) {
      return;
    }
    DocumentRecord record = collection.record(state, id);
    if (record.revision() > revision || (filter != null && !filter.matches(record.fields(state)))) {
      return;
    }
    if (hit >= 0) {
      unchangedHits.set(hit);
    }
    exact.add(score);
    if (exact.size() > hits.length) {
      exact.remove();
    }
  }

  /** Returns the position of a hit that has this score and no document yet, or -1. */
  private int unclaimedHit(double score) {
    int first = Arrays.binarySearch(hits, score);
    if (first < 0) {
      return -1;
    }
    while (first > 0 && hits[first - 1] == score) {
      first--;
    }
    int free = unchangedHits.nextClearBit(first);
    return free < hits.length && hits[free] == score ? free : -1;
  }

  /** Returns the recall once all documents were compared, or empty if every hit has changed. */
  OptionalDouble recall() {
    int k = unchangedHits.cardinality();
    if (k == 0) {
      return OptionalDouble.empty();
    }
    double lowestExact = exact.stream().sorted().toList().get(exact.size() - k);
    return unchangedHits.stream().mapToDouble(hit -> hits[hit] >= lowestExact ? 1 : 0).average();
  }
}
