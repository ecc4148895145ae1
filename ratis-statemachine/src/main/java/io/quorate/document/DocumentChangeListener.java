package io.quorate.document;

import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.store.Hash128;

/**
 * Receives notifications of document and collection changes, so that they can be recorded in the
 * change log.
 */
public interface DocumentChangeListener {
  /**
   * Reports that a document was written. The document includes its version and revisions, but not
   * its vector.
   *
   * @param partial whether the write is an update, which keeps a part of the previous version
   * @param oldVector the hash of the previous vector, or {@link Hash128#ZERO} if there was none
   * @param newVector the hash of the new vector, or {@link Hash128#ZERO} if there is none
   */
  void put(
      String collection, Document document, boolean partial, Hash128 oldVector, Hash128 newVector);

  /**
   * Reports that a document was deleted. {@code document} describes the last version of the
   * document, without its metadata and vector.
   */
  void deleted(String collection, Document document, Hash128 vector);

  /** Reports that a collection was created or altered. */
  void defined(Collection collection);

  void dropped(Collection collection);
}
