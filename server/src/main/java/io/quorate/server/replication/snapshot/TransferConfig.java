package io.quorate.server.replication.snapshot;

import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.StorageSettings;
import io.quorate.server.config.TuningConstants;
import io.quorate.server.peer.ManifestFile;
import java.time.Duration;

/**
 * Settings for the sender and the receiver of a snapshot transfer.
 *
 * @param chunkBytes the chunk size, from 1 KiB to 4 MiB
 * @param bytesPerSecond the maximum send rate across all transfers; 0 means no limit
 * @param snapshots the maximum number of snapshots retained for other nodes; further requests fail
 *     with {@code OVERLOADED}
 * @param idleTimeout the idle time after which a snapshot is deleted
 * @param attempts the number of consecutive attempts without progress after which a fetch fails
 * @param minBackoff the delay after the first failed attempt, which then doubles, with jitter
 * @param maxBackoff the maximum delay between attempts
 * @param spareBytes the disk space that must remain free after a snapshot has been received
 * @param memoryBytes the total memory for chunks being sent, which limits the number of concurrent
 *     streams
 */
public record TransferConfig(
    int chunkBytes,
    long bytesPerSecond,
    int snapshots,
    Duration idleTimeout,
    int attempts,
    Duration minBackoff,
    Duration maxBackoff,
    long spareBytes,
    long memoryBytes) {

  /** The maximum size of one chunk of a snapshot file that a node sends or accepts. */
  public static final int MAX_CHUNK_BYTES = 4 << 20;

  /** The number of {@linkplain #isSmall small} files that count as one stream. */
  static final int SMALL_FILES_PER_STREAM = 4;

  public static final TransferConfig DEFAULT =
      new TransferConfig(
          TuningConstants.TRANSFER_CHUNK_BYTES,
          0,
          2,
          Duration.ofMinutes(10),
          8,
          Duration.ofMillis(100),
          Duration.ofSeconds(5),
          64 << 20,
          TuningConstants.TRANSFER_MEMORY_BYTES);

  public TransferConfig {
    if (chunkBytes < 1 << 10 || chunkBytes > MAX_CHUNK_BYTES) {
      throw new IllegalArgumentException("chunkBytes must be 1 KiB to 4 MiB, but is " + chunkBytes);
    }
    if (bytesPerSecond < 0 || spareBytes < 0 || snapshots < 1 || attempts < 1) {
      throw new IllegalArgumentException(
          "bytesPerSecond and spareBytes must be at least 0, snapshots and attempts at least 1");
    }
  }

  /**
   * Returns the default snapshot transfer settings, with the rate limit and the required free disk
   * space taken from the node's configuration.
   */
  public static TransferConfig of(NodeConfig config) {
    return new TransferConfig(
        DEFAULT.chunkBytes(),
        config.get(ReplicationSettings.SNAPSHOT_RATE),
        DEFAULT.snapshots(),
        DEFAULT.idleTimeout(),
        DEFAULT.attempts(),
        DEFAULT.minBackoff(),
        DEFAULT.maxBackoff(),
        config.get(StorageSettings.MIN_FREE_BYTES),
        DEFAULT.memoryBytes());
  }

  /** Returns these settings with another limit on the attempts without progress. */
  public TransferConfig withAttempts(int limit) {
    return new TransferConfig(
        chunkBytes,
        bytesPerSecond,
        snapshots,
        idleTimeout,
        limit,
        minBackoff,
        maxBackoff,
        spareBytes,
        memoryBytes);
  }

  /** Returns these settings with another amount of disk space that must remain free. */
  public TransferConfig withSpareBytes(long bytes) {
    return new TransferConfig(
        chunkBytes,
        bytesPerSecond,
        snapshots,
        idleTimeout,
        attempts,
        minBackoff,
        maxBackoff,
        bytes,
        memoryBytes);
  }

  /**
   * Returns the maximum number of concurrent outgoing streams. Each stream holds one chunk in
   * memory, and the transport holds a copy.
   */
  int streams() {
    return Math.clamp(memoryBytes / (2L * chunkBytes), 1, 64);
  }

  /** Returns whether {@link #SMALL_FILES_PER_STREAM} files of this size fit in one chunk. */
  boolean isSmall(ManifestFile file) {
    return file.sizeBytes() <= chunkBytes / SMALL_FILES_PER_STREAM;
  }

  /**
   * Returns the size of outgoing chunks. Under a low rate limit it is smaller than {@code
   * chunkBytes}, so that each chunk arrives well within the reader's timeout.
   */
  int sentChunkBytes() {
    if (bytesPerSecond == 0) {
      return chunkBytes;
    }
    return Math.clamp(bytesPerSecond / (2L * streams()), 1 << 10, chunkBytes);
  }
}
