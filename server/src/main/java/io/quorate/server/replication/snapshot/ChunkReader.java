package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.Chunk;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.ManifestFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * The sender's side of a {@link ChunkStream}. Reads a snapshot file from disk on demand, one chunk
 * at a time.
 */
final class ChunkReader implements ChunkStream {
  private final FileChannel channel;
  private final ManifestFile file;
  private final int chunkBytes;
  private final Throttle throttle;
  private final IntConsumer onSent;
  private final Runnable onClose;
  private long offset;

  /** Differs from the state of the channel, which an interrupt also closes. */
  private boolean closed;

  ChunkReader(
      Path path,
      ManifestFile file,
      long offset,
      int chunkBytes,
      Throttle throttle,
      IntConsumer onSent,
      Runnable onClose)
      throws IOException {
    this.channel = FileChannel.open(path, StandardOpenOption.READ);
    this.file = file;
    this.offset = offset;
    this.chunkBytes = chunkBytes;
    this.throttle = throttle;
    this.onSent = onSent;
    this.onClose = onClose;
  }

  @Override
  public Optional<Chunk> next() throws IOException {
    if (offset == file.sizeBytes()) {
      return Optional.empty();
    }
    int length = (int) Math.min(chunkBytes, file.sizeBytes() - offset);
    throttle.acquire(length);
    ByteBuffer data = ByteBuffer.allocate(length);
    while (data.hasRemaining()) {
      if (channel.read(data, offset + data.position()) < 0) {
        throw new EOFException(
            "%s should have %d bytes, but ends at %d"
                .formatted(file.name(), file.sizeBytes(), offset + data.position()));
      }
    }
    Chunk chunk = Chunk.of(offset, data.flip());
    offset += length;
    onSent.accept(length);
    return Optional.of(chunk);
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    onClose.run();
    try {
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
