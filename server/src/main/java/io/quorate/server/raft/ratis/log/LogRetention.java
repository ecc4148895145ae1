package io.quorate.server.raft.ratis.log;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * How much of the Raft log stays beyond what the state itself needs.
 *
 * @param keepBytes for members that are away or behind, whom it saves a full sync: the log may grow
 *     to about this
 * @param sparedBytes of what every member has: about this stays
 * @param keepTime what is older goes, however small the log
 */
public record LogRetention(long keepBytes, long sparedBytes, Duration keepTime) {
  /** Nothing may be deleted. */
  static final long NOTHING = -1;

  private static final long SPARED_BYTES = 32L << 20;

  /**
   * For a disk that is full: what every member has goes at once. What one lacks stays, for on disks
   * that are full it would find no room for a checkpoint either.
   */
  public LogRetention least() {
    return new LogRetention(keepBytes, 0, keepTime);
  }

  /**
   * A node reads its whole log when it starts, so what nobody needs is kept short: 32 MiB, or two
   * segments.
   */
  public static LogRetention of(long keepBytes, Duration keepTime, long segmentBytes) {
    return new LogRetention(
        keepBytes, Math.min(keepBytes, Math.max(SPARED_BYTES, 2 * segmentBytes)), keepTime);
  }

  /**
   * The index up to which the log may be purged, the end of a closed segment, or {@link #NOTHING}.
   * Always below the durable index: after a power cut the state is replayed from there, and a
   * checkpoint has the first entry that is left. Below it a segment goes when it is older than
   * {@link #keepTime}, when it is a surplus, or when the log from it on is bigger than {@link
   * #keepBytes}, or {@link #sparedBytes} if all have it.
   *
   * @param segments in order, as {@link LogSegmentFile#scan} gives them
   * @param commonIndex every member has the log up to here; -1 = not known
   * @param surplusIndex more operations than are kept have come after it; -1 = not known
   */
  long purgeUpTo(
      List<LogSegmentFile> segments,
      long durableIndex,
      long commonIndex,
      long surplusIndex,
      Instant now) {
    long bytes = segments.stream().mapToLong(LogSegmentFile::sizeBytes).sum();
    long purge = NOTHING;
    for (LogSegmentFile segment : segments) {
      if (segment.isOpen()) {
        break;
      }
      long end = segment.end().getAsLong();
      boolean unwanted =
          end <= surplusIndex
              || bytes > (end <= commonIndex ? sparedBytes : keepBytes)
              || segment.modified().plus(keepTime).isBefore(now);
      if (end >= durableIndex || !unwanted) {
        break;
      }
      // Ratis appends after an entry that its log still has: a member that has all up to here would
      // need a checkpoint.
      if (end != commonIndex) {
        purge = end;
      }
      bytes -= segment.sizeBytes();
    }
    return purge;
  }
}
