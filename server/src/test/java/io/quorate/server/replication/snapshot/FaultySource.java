package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.Chunk;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.SnapshotDownloadClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Wraps a snapshot source to inject a fault after a given number of bytes. Also records the offset
 * at which each read started.
 */
final class FaultySource implements SnapshotDownloadClient {
  /**
   * Intercepts the chunk that crosses the byte threshold, and returns the chunk to deliver instead.
   */
  @FunctionalInterface
  interface Fault {
    Chunk apply(Chunk chunk) throws IOException;
  }

  private final SnapshotDownloadClient source;
  private final AtomicLong bytes = new AtomicLong();
  private volatile long threshold = Long.MAX_VALUE;
  private volatile Fault fault = chunk -> chunk;

  /** All reads so far, each formatted as {@code file@offset}. */
  final List<String> reads = Collections.synchronizedList(new ArrayList<>());

  FaultySource(SnapshotDownloadClient source) {
    this.source = source;
  }

  FaultySource after(long bytes, Fault fault) {
    this.fault = fault;
    this.threshold = bytes;
    return this;
  }

  long bytes() {
    return bytes.get();
  }

  static Chunk flipped(Chunk chunk) {
    ByteBuffer copy = ByteBuffer.allocate(chunk.data().remaining()).put(chunk.data()).flip();
    copy.put(7, (byte) (copy.get(7) ^ 1));
    return new Chunk(chunk.offset(), copy, chunk.crc32c());
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    return source.open(address, groupId);
  }

  @Override
  public ChunkStream read(String address, String snapshotId, String file, long offset)
      throws IOException {
    reads.add(file + "@" + offset);
    ChunkStream stream = source.read(address, snapshotId, file, offset);
    return new ChunkStream() {
      @Override
      public Optional<Chunk> next() throws IOException {
        Optional<Chunk> chunk = stream.next();
        if (chunk.isPresent()) {
          if (bytes.addAndGet(chunk.get().data().remaining()) >= threshold) {
            threshold = Long.MAX_VALUE;
            return Optional.of(fault.apply(chunk.get()));
          }
        }
        return chunk;
      }

      @Override
      public void close() {
        stream.close();
      }
    };
  }

  @Override
  public void close(String address, String snapshotId) {
    source.close(address, snapshotId);
  }
}
