package io.quorate.client;

import com.google.protobuf.ByteString;
import io.quorate.client.internal.DocumentCodec;
import io.quorate.client.internal.Ranges;
import io.quorate.client.internal.WrappedValue;
import io.quorate.proto.v1.QueryDocuments;
import java.util.Base64;

/** Specifies which documents to read and in which order. Start from {@link #where}. Immutable. */
public final class DocumentQuery extends WrappedValue {

  private DocumentQuery(QueryDocuments.Builder message) {
    super(message.build());
    if (message.getIdsOnly() && message.getVectors()) {
      throw new IllegalArgumentException("withIdsOnly() and withVectors() are mutually exclusive");
    }
  }

  private QueryDocuments message() {
    return (QueryDocuments) content;
  }

  /**
   * Returns a query for the documents that match a filter, ordered by ID, in pages of 100 and
   * without vectors.
   */
  public static DocumentQuery where(Filter filter) {
    return new DocumentQuery(
        QueryDocuments.newBuilder().setFilter(DocumentCodec.fields(filter.json())).setLimit(100));
  }

  /**
   * Returns a copy that sorts by a field in ascending order. Documents without the field come
   * first, followed by null, false, true, numbers and strings. A list sorts by its first element.
   */
  public DocumentQuery ascending(String field) {
    return new DocumentQuery(message().toBuilder().setOrderBy(field).setDescending(false));
  }

  /** Returns a copy that sorts by a field in descending order. */
  public DocumentQuery descending(String field) {
    return new DocumentQuery(message().toBuilder().setOrderBy(field).setDescending(true));
  }

  /**
   * Returns a copy with the given page size.
   *
   * @param limit the maximum number of documents per page, 1 to 1,000; a shorter page is not
   *     necessarily the last
   * @throws IllegalArgumentException if the limit is out of range
   */
  public DocumentQuery withLimit(int limit) {
    return new DocumentQuery(message().toBuilder().setLimit(Ranges.limit(limit)));
  }

  /**
   * Returns a copy that continues after an earlier page of the same query.
   *
   * @param page the {@link DocumentPage#next} token of that page
   */
  public DocumentQuery after(String page) {
    var token = ByteString.copyFrom(Base64.getUrlDecoder().decode(page));
    return new DocumentQuery(message().toBuilder().setPage(token));
  }

  /** {@return a copy that also returns the documents' vectors} */
  public DocumentQuery withVectors() {
    return new DocumentQuery(message().toBuilder().setVectors(true));
  }

  /** {@return a copy whose documents have neither metadata nor vectors} */
  public DocumentQuery withIdsOnly() {
    return new DocumentQuery(message().toBuilder().setIdsOnly(true));
  }

  /** {@return a copy whose page includes an {@linkplain DocumentPage#explanation explanation}} */
  public DocumentQuery withExplanation() {
    return new DocumentQuery(message().toBuilder().setExplain(true));
  }
}
