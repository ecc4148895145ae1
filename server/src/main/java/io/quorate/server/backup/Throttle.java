package io.quorate.server.backup;

import com.google.common.util.concurrent.RateLimiter;
import io.quorate.server.peer.Chunk;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.SnapshotDownloadClient;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Limits the rate at which a backup copies, stores and verifies data, which bounds the CPU time and
 * I/O that it takes from a node on the same machine. Thread-safe.
 */
final class Throttle {
  private static final int PERMIT_BYTES = 1024;

  private final @Nullable RateLimiter limiter;

  /** Creates a rate limiter for backup I/O. A rate of 0 means no limit. */
  Throttle(long bytesPerSecond) {
    limiter =
        bytesPerSecond == 0 ? null : RateLimiter.create((double) bytesPerSecond / PERMIT_BYTES);
  }

  /**
   * Charges the given bytes against the rate limit. Blocks first if earlier calls have exceeded the
   * limit.
   */
  void acquire(long bytes) {
    if (limiter != null) {
      limiter.acquire(Math.clamp(Math.ceilDiv(bytes, PERMIT_BYTES), 1, Integer.MAX_VALUE));
    }
  }

  /** Returns a wrapper around the snapshot source that applies this rate limit to its downloads. */
  SnapshotDownloadClient limit(SnapshotDownloadClient source) {
    return new SnapshotDownloadClient() {
      @Override
      public Manifest open(String address, String groupId) throws IOException {
        return source.open(address, groupId);
      }

      @Override
      public ChunkStream read(String address, String snapshotId, String file, long offset)
          throws IOException {
        return limit(source.read(address, snapshotId, file, offset));
      }

      @Override
      public void close(String address, String snapshotId) {
        source.close(address, snapshotId);
      }
    };
  }

  private ChunkStream limit(ChunkStream stream) {
    return new ChunkStream() {
      @Override
      public Optional<Chunk> next() throws IOException {
        Optional<Chunk> chunk = stream.next();
        chunk.ifPresent(received -> acquire(received.data().remaining()));
        return chunk;
      }

      @Override
      public void close() {
        stream.close();
      }
    };
  }
}
