package io.quorate.client;

import io.quorate.client.internal.DocumentCodec;
import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.SearchDocuments;
import java.util.List;

/**
 * Specifies the options of a vector, full-text or hybrid search. Start from {@link #nearest}.
 * Immutable.
 */
public final class SearchOptions extends WrappedValue {

  private SearchOptions(SearchDocuments.Builder message) {
    super(message.build());
    if (message.getIdsOnly() && message.getVectors()) {
      throw new IllegalArgumentException("withIdsOnly() and withVectors() are mutually exclusive");
    }
  }

  private SearchDocuments message() {
    return (SearchDocuments) content;
  }

  /**
   * Returns options that find the best documents, without their vectors.
   *
   * @param limit the maximum number of hits, 1 to 1,000
   * @throws IllegalArgumentException if the limit is out of range
   */
  public static SearchOptions nearest(int limit) {
    var message = SearchDocuments.newBuilder().setLimit(Ranges.limit(limit)).setTextWeight(1);
    return new SearchOptions(message).where(Filter.all());
  }

  /** Returns the maximum number of hits. */
  public int limit() {
    return message().getLimit();
  }

  /** Returns the size of the candidate list; 0 for the collection's default. */
  public int candidates() {
    return message().getCandidates();
  }

  /**
   * Returns a copy that searches only the documents that match a filter.
   *
   * @param filter the filter, which replaces any set earlier
   */
  public SearchOptions where(Filter filter) {
    return new SearchOptions(message().toBuilder().setFilter(DocumentCodec.fields(filter.json())));
  }

  /**
   * {@return a copy whose hits include their vectors}
   *
   * @throws IllegalArgumentException if these options request IDs only
   */
  public SearchOptions withVectors() {
    return new SearchOptions(message().toBuilder().setVectors(true));
  }

  /**
   * {@return a copy that compares the query with every vector} An exact search is slower in a large
   * collection, but returns the same hits on every node.
   */
  public SearchOptions withExactSearch() {
    return new SearchOptions(message().toBuilder().setExact(true));
  }

  /**
   * Returns a copy that restricts full-text search to the given fields.
   *
   * @param fields the names of text fields of the collection, or none for all of them
   */
  public SearchOptions withTextFields(String... fields) {
    return new SearchOptions(
        message().toBuilder().clearTextFields().addAllTextFields(List.of(fields)));
  }

  /**
   * {@return a copy that matches only documents that contain every search term} By default,
   * documents with more and rarer terms rank higher.
   */
  public SearchOptions withAllTerms() {
    return new SearchOptions(message().toBuilder().setAllTerms(true));
  }

  /**
   * Returns a copy with the given weight for the full-text rank in a hybrid search.
   *
   * @param weight the weight relative to the vector rank, greater than 0 and at most 1,000; the
   *     default is 1
   * @throws IllegalArgumentException if the weight is out of range
   */
  public SearchOptions withTextWeight(double weight) {
    if (!(weight > 0 && weight <= 1000)) {
      throw new IllegalArgumentException(
          "text weight must be greater than 0 and at most 1000; found " + weight);
    }
    return new SearchOptions(message().toBuilder().setTextWeight(weight));
  }

  /**
   * Returns a copy whose hits have only an ID, a version and a score. Use this when the complete
   * documents would exceed the 3 MiB limit of a response, and read them in batches with {@link
   * DocumentCollection#getAll}.
   *
   * @throws IllegalArgumentException if these options request vectors
   */
  public SearchOptions withIdsOnly() {
    return new SearchOptions(message().toBuilder().setIdsOnly(true));
  }

  /**
   * Returns a copy with the given size of the candidate list for a graph search (HNSW's ef). More
   * candidates improve recall and take longer. An exact search ignores this option.
   *
   * @param candidates at most 10,000, or 0 for the collection's default; at least the offset plus
   *     the limit are used
   * @throws IllegalArgumentException if the number is out of range
   */
  public SearchOptions withCandidates(int candidates) {
    return new SearchOptions(message().toBuilder().setCandidates(Ranges.candidates(candidates)));
  }

  /** {@return a copy whose result includes an {@linkplain SearchResult#explanation explanation}} */
  public SearchOptions withExplanation() {
    return new SearchOptions(message().toBuilder().setExplain(true));
  }

  /**
   * Returns a copy that skips the best hits, to read a later page. Pages may repeat or miss hits if
   * the data changes between them, or if the search is not {@linkplain SearchResult#exact exact}.
   *
   * @param offset the number of hits to skip, at most 1,000 minus the limit
   * @throws IllegalArgumentException if the number is out of range
   */
  public SearchOptions withOffset(int offset) {
    Ranges.between("offset", offset, 0, Ranges.MAX_DOCUMENTS - limit());
    return new SearchOptions(message().toBuilder().setOffset(offset));
  }

  /**
   * Returns a copy that omits the hits with a lower {@linkplain SearchResult.Hit#score score}. The
   * limit still applies.
   *
   * @param score the lowest score to return, which may be 0 or negative
   * @throws IllegalArgumentException if the score is infinite or NaN
   */
  public SearchOptions withMinScore(double score) {
    if (!Double.isFinite(score)) {
      throw new IllegalArgumentException(
          "the minimum score must be a finite number; found " + score);
    }
    return new SearchOptions(message().toBuilder().setMinScore(score));
  }
}
