package io.quorate.server.ratis.log;

import io.quorate.command.TermIndex;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Verifies the files of a Raft group before Ratis opens them, by reading the entire log and
 * checking every checksum.
 */
public final class LogVerifier {
  private LogVerifier() {}

  /**
   * Verifies the metadata and the segments, including that there is no gap between segments. Runs
   * at about the disk's read speed and modifies nothing.
   *
   * @param current the group's {@code current} directory, which is empty or absent on a new member
   * @throws LogDamagedException if a file is corrupt; the exception gives the file and offset
   */
  public static LogSummary verify(Path current) throws IOException {
    if (isUnused(current)) {
      return LogSummary.EMPTY;
    }
    RaftMeta meta = RaftMeta.read(current);
    List<LogSegmentFile> segments = LogSegmentFile.scan(current);
    if (segments.isEmpty()) {
      return new LogSummary(0, TermIndex.NONE, meta.term(), Optional.empty());
    }
    long first = segments.getFirst().start();
    TermIndex last = new TermIndex(0, first - 1);
    Optional<LogSummary.TornRecord> tornRecord = Optional.empty();
    boolean sawOpenSegment = false;
    for (LogSegmentFile segment : segments) {
      if (sawOpenSegment || segment.start() != last.index() + 1) {
        throw new LogDamagedException(
            segment.file(),
            0,
            "expected a segment that starts at index %d".formatted(last.index() + 1));
      }
      LogSegmentScan.Result result = LogSegmentScan.scan(segment, last);
      last = result.last();
      sawOpenSegment = segment.isOpen();
      tornRecord = tornRecord(segment, result.tornAt());
    }
    boolean empty = last.index() < first;
    return new LogSummary(first, empty ? TermIndex.NONE : last, meta.term(), tornRecord);
  }

  private static Optional<LogSummary.TornRecord> tornRecord(
      LogSegmentFile segment, OptionalLong offset) {
    return offset.isPresent()
        ? Optional.of(new LogSummary.TornRecord(segment.file(), offset.getAsLong()))
        : Optional.empty();
  }

  private static boolean isUnused(Path current) throws IOException {
    if (Files.notExists(current)) {
      return true;
    }
    try (var files = Files.list(current)) {
      return files.findAny().isEmpty();
    }
  }

  /** Removes a partially written record so that Ratis can open the log. */
  public static void truncate(LogSummary.TornRecord tornRecord) throws IOException {
    DurableFiles.truncate(tornRecord.file(), tornRecord.offset());
  }
}
