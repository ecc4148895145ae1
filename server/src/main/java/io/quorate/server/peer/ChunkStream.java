package io.quorate.server.peer;

import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;

/**
 * A pull-based stream of a file's chunks, which lets the reader control the transfer rate. Not
 * thread-safe.
 */
public interface ChunkStream extends Closeable {
  /**
   * Blocks until the next chunk is available and returns it, or returns empty at the end of the
   * file. Chunks arrive in order and without gaps.
   *
   * @throws IOException if the connection broke or timed out; the caller can open a new stream at
   *     the offset reached
   */
  Optional<Chunk> next() throws IOException;

  /** Closes the stream, whether or not all chunks have been read. */
  @Override
  void close();
}
