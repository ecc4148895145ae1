package io.quorate.document;

import io.quorate.store.Hash128;
import java.util.Set;
import java.util.SortedSet;

/**
 * An index, and what has changed between its state and the one that is searched.
 *
 * @param changed ids of documents that were written or deleted
 * @param left hashes of vectors that documents had and have no more; others may have them
 */
public record IndexWithChanges<P extends SearchIndex.Part>(
    P index, SortedSet<String> changed, Set<Hash128> left) implements AutoCloseable {
  @Override
  public void close() {
    index.close();
  }
}
