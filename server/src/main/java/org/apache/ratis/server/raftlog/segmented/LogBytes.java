package org.apache.ratis.server.raftlog.segmented;

import java.util.OptionalLong;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Computes the size of part of the Raft log. This class is in Ratis' package because Ratis 3.3.1
 * does not expose the file offsets of entries.
 */
public final class LogBytes {
  private LogBytes() {}

  /**
   * Returns the size on disk of all entries after the given index, or empty if the first of them is
   * not in the log.
   */
  public static OptionalLong after(RaftLog log, long index) {
    if (index + 1 >= log.getNextIndex()) {
      return OptionalLong.of(0);
    }
    SegmentedRaftLogCache segments = ((SegmentedRaftLog) log).getRaftLogCache();
    LogSegment segment = segments.getSegment(index + 1);
    LogSegment.LogRecord first = segment == null ? null : segment.getLogRecord(index + 1);
    if (first == null) {
      return OptionalLong.empty();
    }
    long bytes = segment.getTotalFileSize() - first.getOffset();
    // Stop iterating at the segment that is open for writing. Ratis returns that segment for every
    // later index, so the loop would otherwise never end.
    while (segment != null && !segment.isOpen()) {
      segment = segments.getSegment(segment.getEndIndex() + 1);
      bytes += segment == null ? 0 : segment.getTotalFileSize();
    }
    return OptionalLong.of(bytes);
  }
}
