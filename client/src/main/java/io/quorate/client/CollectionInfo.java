package io.quorate.client;

import java.time.Duration;
import java.util.List;

/**
 * A collection that exists, or did until now.
 *
 * @param analyzer the version of its text analyzer, fixed at creation; 0 without text fields
 * @param createIndex log index at which it was created
 * @param documents how many it has
 * @param indexing the indexes that the node which answered has of it
 */
public record CollectionInfo(
    String name,
    CollectionOptions options,
    int analyzer,
    long createIndex,
    long documents,
    List<IndexProgress> indexing) {
  public CollectionInfo {
    indexing = List.copyOf(indexing);
  }

  /**
   * How far an index is.
   *
   * @param content vectors or words
   * @param documents that are in it
   * @param remaining until all are, roughly; zero = not known, or they are
   */
  public record IndexProgress(String content, long documents, Duration remaining) {}
}
