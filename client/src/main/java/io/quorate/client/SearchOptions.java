package io.quorate.client;

import java.util.List;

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
    boolean explain) {
  /**
   * Validates the options and copies the list of fields.
   *
   * @throws IllegalArgumentException if k is less than 1, the weight is not positive, candidates is
   *     negative, or both vectors and IDs only are requested
   */
  public SearchOptions {
    if (k < 1) {
      throw new IllegalArgumentException("k must be between 1 and 1000; found " + k);
    }
    if (!(textWeight > 0)) {
      throw new IllegalArgumentException("text weight must be greater than 0; found " + textWeight);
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
    return new SearchOptions(k, Filter.all(), false, false, List.of(), false, 1, false, 0, false);
  }

  /**
   * Returns a copy that searches only the documents that match a filter.
   *
   * @param newFilter the filter, which replaces any set earlier
   */
  public SearchOptions where(Filter newFilter) {
    return new SearchOptions(
        k,
        newFilter,
        vectors,
        exact,
        textFields,
        allTerms,
        textWeight,
        idsOnly,
        candidates,
        explain);
  }

  /**
   * {@return a copy whose hits include their vectors}
   *
   * @throws IllegalArgumentException if these options request IDs only
   */
  public SearchOptions withVectors() {
    return new SearchOptions(
        k, filter, true, exact, textFields, allTerms, textWeight, idsOnly, candidates, explain);
  }

  /**
   * {@return a copy that compares the query with every vector} An exact search is slower in a large
   * collection, but returns the same hits on every node.
   */
  public SearchOptions withExactSearch() {
    return new SearchOptions(
        k, filter, vectors, true, textFields, allTerms, textWeight, idsOnly, candidates, explain);
  }

  /**
   * Returns a copy that restricts full-text search to the given fields.
   *
   * @param names the names of text fields of the collection, or none for all of them
   */
  public SearchOptions inFields(String... names) {
    return new SearchOptions(
        k,
        filter,
        vectors,
        exact,
        List.of(names),
        allTerms,
        textWeight,
        idsOnly,
        candidates,
        explain);
  }

  /** {@return a copy that matches only documents that contain every search term} */
  public SearchOptions withAllTerms() {
    return new SearchOptions(
        k, filter, vectors, exact, textFields, true, textWeight, idsOnly, candidates, explain);
  }

  /**
   * Returns a copy with the given weight for the full-text rank in a hybrid search.
   *
   * @param weight the weight relative to the vector rank, greater than 0 and at most 1,000; the
   *     default is 1
   * @throws IllegalArgumentException if the weight is not positive
   */
  public SearchOptions withTextWeight(double weight) {
    return new SearchOptions(
        k, filter, vectors, exact, textFields, allTerms, weight, idsOnly, candidates, explain);
  }

  /**
   * Returns a copy whose hits have only an ID, a version and a score. Use this when k complete
   * documents would exceed the 3 MiB limit of a response, and read them in batches with {@link
   * DocumentCollection#getAll}.
   *
   * @throws IllegalArgumentException if these options request vectors
   */
  public SearchOptions withIdsOnly() {
    return new SearchOptions(
        k, filter, vectors, exact, textFields, allTerms, textWeight, true, candidates, explain);
  }

  /**
   * Returns a copy with the given size of the candidate list for a graph search (HNSW's ef). More
   * candidates improve recall and take longer. An exact search ignores this option.
   *
   * @param count at most 10,000, or 0 for the collection's default; values below k count as k
   * @throws IllegalArgumentException if the count is negative
   */
  public SearchOptions withCandidates(int count) {
    return new SearchOptions(
        k, filter, vectors, exact, textFields, allTerms, textWeight, idsOnly, count, explain);
  }

  /** {@return a copy whose result includes an {@linkplain SearchResult#explanation explanation}} */
  public SearchOptions withExplanation() {
    return new SearchOptions(
        k, filter, vectors, exact, textFields, allTerms, textWeight, idsOnly, candidates, true);
  }
}
