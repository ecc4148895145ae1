package io.quorate.client;

import java.util.Optional;

/**
 * A document of a {@link Rollback}.
 *
 * @param lost as its node had it last; empty = it was deleted there
 * @param now as the cluster has it; empty = it is absent
 * @param hasCollection whether the cluster has its collection, without which it cannot be written
 */
public record RolledBackDocument(
    String collection,
    String id,
    Optional<Document> lost,
    Optional<Document> now,
    boolean hasCollection,
    ReplayStatus status,
    String error)
    implements RolledBackRecord {
  @Override
  public boolean isAsLost() {
    return lost.map(RolledBackDocument::written).equals(now.map(RolledBackDocument::written));
  }

  private static Document written(Document document) {
    return Document.of(document.id(), document.vector(), document.metadata());
  }
}
