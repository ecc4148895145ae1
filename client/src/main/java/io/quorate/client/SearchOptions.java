package io.quorate.client;

import java.util.List;
import java.util.OptionalDouble;
import java.util.function.Consumer;

/**
 * Specifies the options of a vector, full-text or hybrid search. Start from {@link #nearest}.
 * Immutable.
 *
 * @param k the maximum number of hits, 1 to 1,000
 * @param filter the filter that hits must match
 * @param vectors whether hits include their vectors
 * @param exact whether to compare the query with every vector; otherwise, the approximate index of
 *     a large collection may miss some neighbors (see {@link SearchResult#exact})
 * @param textFields the fields for full-text search; empty for all text fields of the collection
 * @param allTerms whether a document must contain every search term; otherwise, documents with more
 *     and rarer terms rank higher
 * @param textWeight the weight of the full-text rank relative to the vector rank; greater than 0
 *     and at most 1,000
 * @param idsOnly whether hits omit metadata, vectors and highlights
 * @param candidates the size of a graph search's candidate list, at most 10,000; 0 for the
 *     collection's default
 * @param explain whether the result includes a {@link SearchExplanation}
 * @param offset the number of best hits to skip, at most 1,000 minus k
 * @param minScore the lowest score of a hit; empty for no minimum
 */
public record SearchOptions(
    int k,
    Filter filter,
    boolean vectors,
    boolean exact,
    List<String> textFields,
    boolean allTerms,
    double textWeight,
    boolean idsOnly,
    int candidates,
    boolean explain,
    int offset,
    OptionalDouble minScore) {
  /**
   * Validates the options and copies the list of fields.
   *
   * @throws IllegalArgumentException if k is less than 1, the weight is not positive, candidates or
   *     the offset is negative, the minimum score is not finite, or both vectors and IDs only are
   *     requested
   */
  public SearchOptions {
    if (k < 1) {
      throw new IllegalArgumentException("k must be between 1 and 1000; found " + k);
    }
    if (!(textWeight > 0)) {
      throw new IllegalArgumentException("text weight must be greater than 0; found " + textWeight);
    }
    if (offset < 0) {
      throw new IllegalArgumentException("offset must not be negative; found " + offset);
    }
    if (!Double.isFinite(minScore.orElse(0))) {
      throw new IllegalArgumentException(
          "the minimum score must be a finite number; found " + minScore.orElse(0));
    }
    CollectionOptions.checkCandidates(candidates);
    if (idsOnly && vectors) {
      throw new IllegalArgumentException("withIdsOnly() and withVectors() are mutually exclusive");
    }
    textFields = List.copyOf(textFields);
  }

  /**
   * Returns options that find the k best documents, without their vectors.
   *
   * @param k the maximum number of hits, 1 to 1,000
   * @throws IllegalArgumentException if k is less than 1
   */
  public static SearchOptions nearest(int k) {
    return new SearchOptions(
        k,
        Filter.all(),
        false,
        false,
        List.of(),
        false,
        1,
        false,
        0,
        false,
        0,
        OptionalDouble.empty());
  }

  /**
   * Returns a copy that searches only the documents that match a filter.
   *
   * @param newFilter the filter, which replaces any set earlier
   */
  public SearchOptions where(Filter newFilter) {
    return with(copy -> copy.filter = newFilter);
  }

  /**
   * {@return a copy whose hits include their vectors}
   *
   * @throws IllegalArgumentException if these options request IDs only
   */
  public SearchOptions withVectors() {
    return with(copy -> copy.vectors = true);
  }

  /**
   * {@return a copy that compares the query with every vector} An exact search is slower in a large
   * collection, but returns the same hits on every node.
   */
  public SearchOptions withExactSearch() {
    return with(copy -> copy.exact = true);
  }

  /**
   * Returns a copy that restricts full-text search to the given fields.
   *
   * @param names the names of text fields of the collection, or none for all of them
   */
  public SearchOptions inFields(String... names) {
    return with(copy -> copy.textFields = List.of(names));
  }

  /** {@return a copy that matches only documents that contain every search term} */
  public SearchOptions withAllTerms() {
    return with(copy -> copy.allTerms = true);
  }

  /**
   * Returns a copy with the given weight for the full-text rank in a hybrid search.
   *
   * @param weight the weight relative to the vector rank, greater than 0 and at most 1,000; the
   *     default is 1
   * @throws IllegalArgumentException if the weight is not positive
   */
  public SearchOptions withTextWeight(double weight) {
    return with(copy -> copy.textWeight = weight);
  }

  /**
   * Returns a copy whose hits have only an ID, a version and a score. Use this when k complete
   * documents would exceed the 3 MiB limit of a response, and read them in batches with {@link
   * DocumentCollection#getAll}.
   *
   * @throws IllegalArgumentException if these options request vectors
   */
  public SearchOptions withIdsOnly() {
    return with(copy -> copy.idsOnly = true);
  }

  /**
   * Returns a copy with the given size of the candidate list for a graph search (HNSW's ef). More
   * candidates improve recall and take longer. An exact search ignores this option.
   *
   * @param count at most 10,000, or 0 for the collection's default; at least the offset plus k are
   *     used
   * @throws IllegalArgumentException if the count is negative
   */
  public SearchOptions withCandidates(int count) {
    return with(copy -> copy.candidates = count);
  }

  /** {@return a copy whose result includes an {@linkplain SearchResult#explanation explanation}} */
  public SearchOptions withExplanation() {
    return with(copy -> copy.explain = true);
  }

  /**
   * Returns a copy that skips the best hits, to read a later page. Pages may repeat or miss hits if
   * the data changes between them, or if the search is not {@linkplain SearchResult#exact exact}.
   *
   * @param count the number of hits to skip, at most 1,000 minus k
   * @throws IllegalArgumentException if the count is negative
   */
  public SearchOptions withOffset(int count) {
    return with(copy -> copy.offset = count);
  }

  /**
   * Returns a copy that omits the hits with a lower {@linkplain SearchResult.Hit#score score}. The
   * result still has at most k hits.
   *
   * @param score the lowest score to return, which may be 0 or negative
   * @throws IllegalArgumentException if the score is infinite or NaN
   */
  public SearchOptions withMinScore(double score) {
    return with(copy -> copy.minScore = OptionalDouble.of(score));
  }

  private SearchOptions with(Consumer<Copy> change) {
    var copy = new Copy();
    change.accept(copy);
    return new SearchOptions(
        k,
        copy.filter,
        copy.vectors,
        copy.exact,
        copy.textFields,
        copy.allTerms,
        copy.textWeight,
        copy.idsOnly,
        copy.candidates,
        copy.explain,
        copy.offset,
        copy.minScore);
  }

  /** A mutable copy of the options. */
  private final class Copy {
    Filter filter = filter();
    boolean vectors = vectors();
    boolean exact = exact();
    List<String> textFields = textFields();
    boolean allTerms = allTerms();
    double textWeight = textWeight();
    boolean idsOnly = idsOnly();
    int candidates = candidates();
    boolean explain = explain();
    int offset = offset();
    OptionalDouble minScore = minScore();
  }
}
