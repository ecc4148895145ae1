package io.quorate.client;

import java.util.Optional;

/**
 * Holds the rolled-back state of a document in a {@link Rollback}, together with its current state.
 * Immutable.
 *
 * @param collection the name of the collection
 * @param rolledBack the last rolled-back state of the document; empty if the rolled-back write was
 *     a delete
 * @param current the document as the cluster has it now; empty if it does not exist
 * @param hasCollection whether the collection exists, which is required for a replay
 * @param status whether a replay restores the document, or the reason why it is skipped
 * @param error the reason why the cluster rejected the replayed write; empty unless the status is
 *     {@link ReplayStatus#FAILED}
 */
public record RolledBackDocument(
    String collection,
    String id,
    Optional<Document> rolledBack,
    Optional<Document> current,
    boolean hasCollection,
    ReplayStatus status,
    String error)
    implements RolledBackRecord {
  @Override
  public boolean matchesCurrent() {
    return rolledBack
        .map(RolledBackDocument::contentOf)
        .equals(current.map(RolledBackDocument::contentOf));
  }

  private static Document contentOf(Document document) {
    return Document.of(document.id(), document.vector(), document.metadata());
  }
}
