package io.quorate.client;

import java.util.List;
import java.util.Optional;

/**
 * Documents, and how fresh they are.
 *
 * @param next leads to further ones, on any node, in the state of then; empty = these were the last
 */
public record DocumentPage(
    List<Document> documents, Optional<String> next, ResponseHeader evidence) {
  public DocumentPage {
    documents = List.copyOf(documents);
  }

  /** The first one; empty = there is none. */
  public Optional<Document> first() {
    return documents.stream().findFirst();
  }
}
