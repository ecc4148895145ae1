package io.quorate.client;

import java.util.List;
import java.util.Optional;

/** Holds one page of documents. Immutable. */
public interface DocumentPage {
  /** Returns the documents. */
  List<Document> documents();

  /**
   * Returns the token for the next page; empty on the last page. Any node accepts the token, and
   * reads the next page from its current state rather than from a snapshot.
   */
  Optional<String> next();

  /** Returns how this page was found, if {@linkplain DocumentQuery#withExplanation requested}. */
  Optional<QueryExplanation> explanation();

  /** Returns the header, which identifies the serving node and the freshness of its data. */
  ResponseHeader header();

  /** {@return the first document, or an empty optional if the page is empty} */
  default Optional<Document> first() {
    return documents().stream().findFirst();
  }
}
