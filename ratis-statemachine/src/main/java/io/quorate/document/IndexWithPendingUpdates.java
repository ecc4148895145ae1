package io.quorate.document;

import io.quorate.store.Hash128;
import java.util.Set;
import java.util.SortedSet;

/**
 * An index snapshot, together with the changes made between that snapshot and the state being
 * searched.
 *
 * @param changed the IDs of the documents that were written or deleted since the snapshot
 * @param removedVectors the hashes of the vectors that those documents no longer have; other
 *     documents may still have them
 */
public record IndexWithPendingUpdates<P extends SearchIndex.IndexSnapshot>(
    P index, SortedSet<String> changed, Set<Hash128> removedVectors) implements AutoCloseable {
  @Override
  public void close() {
    index.close();
  }
}
