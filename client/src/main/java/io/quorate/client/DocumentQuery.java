package io.quorate.client;

/**
 * Specifies which documents to read and in which order. Start from {@link #where}. Immutable.
 *
 * @param filter the filter that documents must match
 * @param orderBy the metadata field to sort by; empty to sort by ID
 * @param descending whether to sort in descending order
 * @param limit the maximum number of documents per page, 1 to 1,000; a shorter page is not
 *     necessarily the last
 * @param page the {@link DocumentPage#next} token of the previous page; empty for the first page
 * @param vectors whether to return the documents' vectors
 * @param idsOnly whether to omit the documents' metadata and vectors
 * @param explain whether the page includes a {@link QueryExplanation}
 */
public record DocumentQuery(
    Filter filter,
    String orderBy,
    boolean descending,
    int limit,
    String page,
    boolean vectors,
    boolean idsOnly,
    boolean explain) {
  /**
   * Validates the query.
   *
   * @throws IllegalArgumentException if the limit is less than 1, or both vectors and IDs only are
   *     requested
   */
  public DocumentQuery {
    if (limit < 1) {
      throw new IllegalArgumentException("limit must be between 1 and 1000; found " + limit);
    }
    if (idsOnly && vectors) {
      throw new IllegalArgumentException("withIdsOnly() and withVectors() are mutually exclusive");
    }
  }

  /**
   * Returns a query for the documents that match a filter, ordered by ID, in pages of 100 and
   * without vectors.
   */
  public static DocumentQuery where(Filter filter) {
    return new DocumentQuery(filter, "", false, 100, "", false, false, false);
  }

  /**
   * Returns a copy that sorts by a field in ascending order. Documents without the field come
   * first, followed by null, false, true, numbers and strings. A list sorts by its first element.
   */
  public DocumentQuery ascending(String field) {
    return new DocumentQuery(filter, field, false, limit, page, vectors, idsOnly, explain);
  }

  /** Returns a copy that sorts by a field in descending order. */
  public DocumentQuery descending(String field) {
    return new DocumentQuery(filter, field, true, limit, page, vectors, idsOnly, explain);
  }

  /**
   * Returns a copy with the given page size.
   *
   * @param maxDocuments the maximum number of documents per page, 1 to 1,000
   * @throws IllegalArgumentException if the page size is less than 1
   */
  public DocumentQuery withLimit(int maxDocuments) {
    return new DocumentQuery(
        filter, orderBy, descending, maxDocuments, page, vectors, idsOnly, explain);
  }

  /**
   * Returns a copy that continues after an earlier page of the same query.
   *
   * @param pageToken the {@link DocumentPage#next} token of that page
   */
  public DocumentQuery after(String pageToken) {
    return new DocumentQuery(
        filter, orderBy, descending, limit, pageToken, vectors, idsOnly, explain);
  }

  /** {@return a copy that also returns the documents' vectors} */
  public DocumentQuery withVectors() {
    return new DocumentQuery(filter, orderBy, descending, limit, page, true, idsOnly, explain);
  }

  /** {@return a copy whose documents have neither metadata nor vectors} */
  public DocumentQuery withIdsOnly() {
    return new DocumentQuery(filter, orderBy, descending, limit, page, vectors, true, explain);
  }

  /** {@return a copy whose page includes an {@linkplain DocumentPage#explanation explanation}} */
  public DocumentQuery withExplanation() {
    return new DocumentQuery(filter, orderBy, descending, limit, page, vectors, idsOnly, true);
  }
}
