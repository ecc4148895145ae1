package io.quorate.client;

import java.util.Iterator;

/**
 * Iterates over all documents of a collection in one snapshot. Pages are fetched on demand, and at
 * most two are held in memory. Close the cursor, or read it to the end, to release the snapshot on
 * the node. Not thread-safe.
 */
public interface DocumentCursor extends Iterable<Document>, AutoCloseable {
  /**
   * Returns the cursor's only iterator, which blocks and fails as described for {@link
   * ScanCursor#iterator}.
   *
   * @return the iterator, which returns the documents in ID order, with their vectors
   * @throws IllegalStateException if the iterator has already been requested
   */
  @Override
  Iterator<Document> iterator();

  /**
   * Returns the response header of the scanned snapshot. Blocks until the first page arrives.
   *
   * @throws IllegalStateException if the cursor was closed before the first page arrived
   * @throws QuorateException if the first page cannot be read
   */
  ResponseHeader header();

  /**
   * Returns the collection's options and document count in the scanned snapshot. Blocks and fails
   * like {@link #header}.
   *
   * @throws NotFoundException if the collection does not exist
   */
  CollectionInfo collection();

  /** Stops the scan and releases its snapshot on the node. */
  @Override
  void close();
}
