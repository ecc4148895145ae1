package io.quorate.client;

import java.util.List;

/**
 * What a search answers.
 *
 * @param k how many documents at most, 1 to 1000
 * @param vectors answer them, too
 * @param exact compare with all vectors. Otherwise the index of a large collection may miss some;
 *     see {@link SearchResult#exact}
 * @param textFields in which words are looked for; empty = all text fields of the collection
 * @param allWords each word must be there. Otherwise the more of them, and the rarer these, the
 *     better
 * @param textWeight how much the rank by words counts beside the one by vector, up to 1000
 * @param idsOnly whether hits omit metadata, vectors and excerpts
 */
public record SearchOptions(
    int k,
    Filter filter,
    boolean vectors,
    boolean exact,
    List<String> textFields,
    boolean allWords,
    double textWeight,
    boolean idsOnly) {
  public SearchOptions {
    if (k < 1) {
      throw new IllegalArgumentException("k is 1 to 1000; found " + k);
    }
    if (!(textWeight > 0)) {
      throw new IllegalArgumentException("the text's weight must be over 0; found " + textWeight);
    }
    if (idsOnly && vectors) {
      throw new IllegalArgumentException("withIdsOnly() and withVectors() are mutually exclusive");
    }
    textFields = List.copyOf(textFields);
  }

  /** The k nearest, without their vectors. */
  public static SearchOptions nearest(int k) {
    return new SearchOptions(k, Filter.all(), false, false, List.of(), false, 1, false);
  }

  /** Of those that match. */
  public SearchOptions where(Filter wanted) {
    return new SearchOptions(k, wanted, vectors, exact, textFields, allWords, textWeight, idsOnly);
  }

  public SearchOptions withVectors() {
    return new SearchOptions(k, filter, true, exact, textFields, allWords, textWeight, idsOnly);
  }

  /** Slower with many vectors, and the same on every node. */
  public SearchOptions exactly() {
    return new SearchOptions(k, filter, vectors, true, textFields, allWords, textWeight, idsOnly);
  }

  public SearchOptions inFields(String... names) {
    return new SearchOptions(
        k, filter, vectors, exact, List.of(names), allWords, textWeight, idsOnly);
  }

  public SearchOptions withAllWords() {
    return new SearchOptions(k, filter, vectors, exact, textFields, true, textWeight, idsOnly);
  }

  public SearchOptions withTextWeight(double weight) {
    return new SearchOptions(k, filter, vectors, exact, textFields, allWords, weight, idsOnly);
  }

  /**
   * Returns options for hits that have only an ID, a version and a score. Use this when k whole
   * documents would exceed the 3 MiB limit of a response, and read them in batches with {@link
   * DocumentCollection#getAll}.
   *
   * @throws IllegalArgumentException if vectors are requested
   */
  public SearchOptions withIdsOnly() {
    return new SearchOptions(k, filter, vectors, exact, textFields, allWords, textWeight, true);
  }
}
