package io.quorate.server.ratis.log;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The policy for how much of the Raft log is retained beyond what crash recovery needs.
 *
 * @param keepBytes the approximate size to which the log may grow so that offline or lagging
 *     members can catch up without a full sync
 * @param minKeepBytes the approximate size that is retained even though every member has the
 *     entries
 * @param keepTime the age after which a segment is purged regardless of the log's size
 */
public record LogRetention(long keepBytes, long minKeepBytes, Duration keepTime) {
  /** The value that {@link #purgeUpTo} returns when no part of the Raft log may be purged. */
  static final long NOTHING = -1;

  private static final long MIN_KEEP_BYTES = 32L << 20;

  /**
   * Returns the retention policy for when the disk is full, which immediately purges the entries
   * that every member has stored. Entries that some member still needs are retained. Purging them
   * would force that member to download a snapshot, for which it has no room if its disk is also
   * full.
   */
  public LogRetention forFullDisk() {
    return new LogRetention(keepBytes, 0, keepTime);
  }

  /** Returns this policy with a size limit that is higher by the given number of bytes. */
  public LogRetention plusBytes(long bytes) {
    return new LogRetention(keepBytes + bytes, minKeepBytes, keepTime);
  }

  /**
   * Creates the Raft log retention policy from the configured size and age limits. Those limits
   * apply to log entries that a lagging member still needs. Entries that every member has stored
   * are limited to 32 MiB or two segments, whichever is larger, because a longer log would slow
   * down startup, when a node reads its entire log.
   */
  public static LogRetention of(long keepBytes, Duration keepTime, long segmentBytes) {
    return new LogRetention(
        keepBytes, Math.min(keepBytes, Math.max(MIN_KEEP_BYTES, 2 * segmentBytes)), keepTime);
  }

  /**
   * Returns the index up to which the log may be purged: the end of a closed segment, or {@link
   * #NOTHING}.
   *
   * <p>The result is always below the durable index, because the log is replayed from there after a
   * power failure, and a snapshot must cover the first remaining entry. Below that index, a segment
   * is purged if it is older than {@link #keepTime}, if it ends at or before {@code
   * operationLimitIndex}, or if the log from that segment onward exceeds {@link #keepBytes} ({@link
   * #minKeepBytes} if every member has the segment).
   *
   * @param segments the segments in order, as returned by {@link LogSegmentFile#scan}
   * @param minMatchIndex the highest index that every member has stored, or -1 if unknown
   * @param operationLimitIndex the highest index that can be purged while retaining the configured
   *     number of operations, or -1 if unknown
   * @param heldIndex the index after which mirrors, the archive or a full sync need the entries;
   *     only {@link #keepBytes} limits those
   */
  public long purgeUpTo(
      List<LogSegmentFile> segments,
      long durableIndex,
      long minMatchIndex,
      long operationLimitIndex,
      long heldIndex,
      Instant now) {
    long bytes = segments.stream().mapToLong(LogSegmentFile::sizeBytes).sum();
    long purge = NOTHING;
    for (LogSegmentFile segment : segments) {
      if (segment.isOpen()) {
        break;
      }
      long end = segment.end().getAsLong();
      boolean exceedsRetention =
          end > heldIndex
              ? bytes > keepBytes
              : end <= operationLimitIndex
                  || bytes > (end <= minMatchIndex ? minKeepBytes : keepBytes)
                  || segment.modified().plus(keepTime).isBefore(now);
      if (end >= durableIndex || !exceedsRetention) {
        break;
      }
      // Do not purge the last entry that the slowest member has. Ratis needs that entry to send
      // the following ones, so without it the member would have to install a snapshot.
      if (end != minMatchIndex) {
        purge = end;
      }
      bytes -= segment.sizeBytes();
    }
    return purge;
  }
}
