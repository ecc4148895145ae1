package io.quorate.server.backup.restore;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;

/**
 * Consecutive log indexes that can all be restored or, for a gap, that the archive cannot restore.
 * Times are in milliseconds since the Unix epoch. Both ends are inclusive.
 *
 * @param backupId the backup at which the range starts or from which it branches off; for a gap,
 *     that of the preceding range
 * @param fromMs the first time in the range, or 0 if unknown
 * @param toMs the last time in the range, or 0 if unknown
 */
public record RestorableRange(
    Kind kind, String backupId, long fromIndex, long toIndex, long fromMs, long toMs) {
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter();

  /** How the entries of a range can be restored. */
  public enum Kind {
    /** They are on the current timeline, and can be selected by index or by time. */
    CURRENT,
    /** A restore or a forced promotion discarded them. They can be selected by time. */
    ABANDONED,
    /** They are on the current timeline, but are not archived or have no base backup. */
    GAP
  }

  /** Formats a time with the precision that the archive records, in a form that --at accepts. */
  public static String formatTime(long timeMs) {
    return TIME.format(Instant.ofEpochMilli(timeMs));
  }

  /** Describes an index and, unless it is 0, its time. */
  static String describe(long index, long timeMs) {
    return "index " + index + (timeMs == 0 ? "" : " (" + formatTime(timeMs) + ")");
  }

  @Override
  public String toString() {
    return (fromIndex == toIndex
            ? describe(toIndex, toMs)
            : describe(fromIndex, fromMs) + " to " + describe(toIndex, toMs))
        + (kind == Kind.ABANDONED ? ", abandoned" : "");
  }
}
