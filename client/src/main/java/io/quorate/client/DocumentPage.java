package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Holds one page of documents. Immutable.
 *
 * @param next the token for the next page; empty on the last page. Any node accepts the token, and
 *     reads the next page from its current state rather than from a snapshot.
 * @param explanation how this page was found, if {@linkplain DocumentQuery#withExplanation
 *     requested}
 * @param header the response header, which identifies the node that served the read and how fresh
 *     its data was
 */
public record DocumentPage(
    List<Document> documents,
    Optional<String> next,
    Optional<QueryExplanation> explanation,
    ResponseHeader header) {
  /** Creates a page, copying the list of documents. */
  public DocumentPage {
    documents = List.copyOf(documents);
  }

  /** {@return the first document, or an empty optional if the page is empty} */
  public Optional<Document> first() {
    return documents.stream().findFirst();
  }
}
