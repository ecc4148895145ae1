package io.quorate.client;

import java.util.Iterator;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Iterates over a key range in one snapshot. Pages are fetched on demand, and at most two are held
 * in memory. Close the cursor, or read it to the end, to release the snapshot on the node. Not
 * thread-safe.
 *
 * <pre>{@code
 * try (ScanCursor cursor = client.kv().scan(ScanOptions.prefix("user:"))) {
 *   for (KeyValue kv : cursor) {
 *     System.out.println(kv.keyString());
 *   }
 * }
 * }</pre>
 */
public interface ScanCursor extends Iterable<KeyValue>, AutoCloseable {

  /**
   * Returns the cursor's only iterator.
   *
   * <p>The iterator's {@code hasNext} method blocks until the next page arrives, and throws {@link
   * QuorateException} if the scan fails. It throws {@link PageExpiredException} if the node that
   * holds the snapshot is lost after some records were delivered.
   *
   * @return the iterator, which returns records in key order
   * @throws IllegalStateException if the iterator has already been requested
   */
  @Override
  Iterator<KeyValue> iterator();

  /**
   * Returns the response header of the scanned snapshot. Blocks until the first page arrives.
   *
   * @throws IllegalStateException if the cursor was closed before the first page arrived
   * @throws QuorateException if the first page cannot be read
   */
  ResponseHeader header();

  /** {@return a sequential stream of the records} Closing the stream closes this cursor. */
  default Stream<KeyValue> stream() {
    return StreamSupport.stream(spliterator(), false).onClose(this::close);
  }

  /** Stops the scan and releases its snapshot on the node. */
  @Override
  void close();
}
