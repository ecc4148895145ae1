package io.quorate.client;

import java.util.Optional;

/**
 * Holds the rolled-back state of a document in a {@link Rollback}, together with its current state.
 * Immutable.
 */
public non-sealed interface RolledBackDocument extends RolledBackRecord {
  /** Returns the name of the collection. */
  String collection();

  /** Returns the document ID. */
  String id();

  /** Returns the last rolled-back state of the document; empty if that write was a delete. */
  Optional<Document> rolledBack();

  /** Returns the document as the cluster has it now; empty if it does not exist. */
  Optional<Document> current();

  /** Returns whether the collection exists, which is required for a replay. */
  boolean hasCollection();

  @Override
  default boolean matchesCurrent() {
    return rolledBack()
        .map(RolledBackDocument::contentOf)
        .equals(current().map(RolledBackDocument::contentOf));
  }

  private static Document contentOf(Document document) {
    return Document.of(document.id(), document.vector(), document.metadata());
  }
}
