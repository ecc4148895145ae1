package io.quorate.server.config;

import java.time.Duration;

/**
 * Internal tuning values that are fixed or depend only on the {@link Preset}. They are not exposed
 * as settings. Sizes are in bytes.
 *
 * @param slownessTimeout the time without a response after which a follower is reported as slow, or
 *     the leader as missing
 * @param stepDownWait the minimum time for which a leader that stepped down after losing its
 *     majority does not start an election
 * @param appenderBytes the maximum size of the entries in one message to a follower. It must be at
 *     least 4 MiB, twice the largest entry, because Ratis cannot read a larger entry from its log
 *     and the node would fail to start
 * @param logPreallocatedBytes the increment by which a log segment grows, so that fsync rarely
 *     changes the file length; writes wait while the space is zero-filled
 * @param logCacheBytes the heap for caching closed log segments that followers may still need
 * @param logCacheSegments the maximum number of closed log segments in that cache
 */
public record TuningConstants(
    Duration slownessTimeout,
    Duration stepDownWait,
    long appenderBytes,
    long logPreallocatedBytes,
    long logCacheBytes,
    int logCacheSegments) {
  private static final long KIB = 1L << 10;
  private static final long MIB = 1L << 20;

  /**
   * The maximum total size of the writes in one log entry. A larger transaction gets its own entry.
   */
  public static final int ENTRY_BYTES = (int) MIB;

  /** The maximum number of log entries that have been submitted but not yet applied. */
  public static final int ENTRIES_IN_FLIGHT = 2;

  /** The size of the chunks in which snapshot files are sent, in bytes. */
  public static final int TRANSFER_CHUNK_BYTES = (int) MIB;

  /** The memory budget shared by all snapshot transfers of a node, in bytes. */
  public static final long TRANSFER_MEMORY_BYTES = 16 * MIB;

  public static TuningConstants of(Preset preset) {
    return switch (preset) {
      case LAN ->
          new TuningConstants(
              Duration.ofSeconds(5), Duration.ofSeconds(1), 4 * MIB, 256 * KIB, 4 * MIB, 2);
      case WAN ->
          new TuningConstants(
              Duration.ofSeconds(10), Duration.ofSeconds(2), 8 * MIB, 8 * MIB, 128 * MIB, 6);
      case CI ->
          new TuningConstants(
              Duration.ofSeconds(30), Duration.ofSeconds(4), 4 * MIB, 256 * KIB, 16 * MIB, 2);
    };
  }
}
