package io.quorate.server.ratis.log;

import io.quorate.command.Entry;
import io.quorate.command.EntryCodec;
import io.quorate.command.TermIndex;
import io.quorate.store.DurableFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Reads and changes the files of a Raft log while Ratis does not have it open. */
public final class OfflineLogEditor {
  private OfflineLogEditor() {}

  /**
   * Returns the position of the last entry of any type, or {@link TermIndex#NONE} if the log is
   * empty.
   */
  public static TermIndex end(Path current) throws IOException {
    for (LogSegmentFile segment : LogSegmentFile.scan(current).reversed()) {
      TermIndex before = new TermIndex(0, segment.start() - 1);
      TermIndex last = LogSegmentScan.scan(segment, before).last();
      if (!last.equals(before)) {
        return last;
      }
    }
    return TermIndex.NONE;
  }

  /**
   * Returns whether the log may be kept with a state at the given position (Raft dissertation,
   * section 5.1). It may not if it has another term at that index, or ends before it. A log that
   * starts later matches unless it starts in an earlier term.
   */
  public static boolean matches(Path current, TermIndex state) throws IOException {
    List<LogSegmentFile> segments = LogSegmentFile.scan(current);
    if (segments.isEmpty()) {
      return true;
    }
    LogSegmentFile nearest =
        segments.reversed().stream()
            .filter(segment -> segment.start() <= state.index())
            .findFirst()
            .orElse(segments.getFirst());
    // The entries of a segment have the same term, because Ratis starts a new one for each term.
    TermIndex last = LogSegmentScan.scan(nearest, new TermIndex(0, nearest.start() - 1)).last();
    if (last.index() < nearest.start()) {
      return nearest.start() == state.index() + 1;
    }
    return nearest.start() > state.index()
        ? last.term() >= state.term()
        : last.term() == state.term() && last.index() >= state.index();
  }

  /**
   * Durably removes all entries, and keeps the term, the vote and the vote floor. After a crash,
   * the next start removes the rest, which could otherwise pass for a matching log.
   */
  public static void discard(Path current) throws IOException {
    TruncationMarker.begin(current, -1);
    TruncationMarker.finish(current);
  }

  /** Returns the last configuration entry above the index, or empty if there is none. */
  public static Optional<LogEntryProto> lastConfigurationAfter(Path current, long index)
      throws IOException {
    AtomicReference<LogEntryProto> last = new AtomicReference<>();
    readAfter(
        current,
        index,
        entry -> {
          if (entry.hasConfigurationEntry()) {
            last.set(entry);
          }
        });
    return Optional.ofNullable(last.get());
  }

  /** Passes each command entry above the index to the consumer, oldest first. */
  public static void forEachAfter(Path current, long index, BiConsumer<TermIndex, Entry> consumer)
      throws IOException {
    forEachEncoded(
        current,
        index,
        (position, encoded) -> consumer.accept(position, EntryCodec.decode(encoded)));
  }

  /** Like {@link #forEachAfter}, but does not decode the entries. */
  public static void forEachEncoded(
      Path current, long index, BiConsumer<TermIndex, byte[]> consumer) throws IOException {
    readAfter(
        current,
        index,
        entry -> {
          if (entry.hasStateMachineLogEntry()) {
            consumer.accept(
                new TermIndex(entry.getTerm(), entry.getIndex()),
                entry.getStateMachineLogEntry().getLogData().toByteArray());
          }
        });
  }

  /** Atomically replaces the commands of the entry at an index, which keeps its position. */
  public static void replace(Path current, long index, byte[] encoded) throws IOException {
    LogSegmentFile segment =
        LogSegmentFile.scan(current).reversed().stream()
            .filter(candidate -> candidate.start() <= index)
            .findFirst()
            .orElseThrow();
    var content = new ByteArrayOutputStream();
    content.write(LogSegmentScan.HEADER);
    for (LogRecord record : LogSegmentScan.records(segment)) {
      LogEntryProto.Builder entry = LogEntryProto.parseFrom(record.entry()).toBuilder();
      if (entry.getIndex() == index) {
        entry.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFrom(encoded));
      }
      content.write(LogRecord.encode(entry.build()));
    }
    // Ratis would take a temporary file in its directory for a segment.
    Path temporary = current.resolveSibling("rewritten-segment");
    DurableFiles.replace(temporary, content.toByteArray());
    DurableFiles.rename(temporary, segment.file());
  }

  private static void readAfter(Path current, long index, Consumer<LogEntryProto> consumer)
      throws IOException {
    for (LogSegmentFile segment : LogSegmentFile.scan(current)) {
      if (segment.end().orElse(Long.MAX_VALUE) > index) {
        for (LogRecord record : LogSegmentScan.records(segment)) {
          if (record.position().index() > index) {
            consumer.accept(LogEntryProto.parseFrom(record.entry()));
          }
        }
      }
    }
  }

  /**
   * Repairs the end of the Raft log after a crash, by finishing any interrupted truncation and
   * removing a partially written final record.
   */
  public static void repairTail(Path current) throws IOException {
    TruncationMarker.finish(current);
    for (LogSegmentFile segment : LogSegmentFile.scan(current)) {
      if (segment.isOpen()) {
        OptionalLong tornAt =
            LogSegmentScan.scan(segment, new TermIndex(0, segment.start() - 1)).tornAt();
        if (tornAt.isPresent()) {
          LogVerifier.truncate(new LogSummary.TornRecord(segment.file(), tornAt.getAsLong()));
        }
      }
    }
  }

  /** Durably removes all entries whose index or term is greater than that of {@code end}. */
  public static void truncateAfter(Path current, TermIndex end) throws IOException {
    for (LogSegmentFile segment : LogSegmentFile.scan(current).reversed()) {
      if (segment.start() > end.index()) {
        DurableFiles.delete(segment.file());
        continue;
      }
      OptionalLong start = LogSegmentScan.offsetOfFirstEntryAbove(segment, end);
      if (start.isEmpty() && segment.end().orElse(-1) <= end.index()) {
        // Stop here, because the earlier segments cannot contain entries to remove either.
        break;
      }
      // Truncating a closed segment takes two steps: rename it to an open segment, then shorten
      // it. A crash in between is harmless, because an open segment's name does not include an end
      // index.
      Path open = segment.reopen();
      DurableFiles.truncate(open, start.orElse(segment.sizeBytes()));
    }
    DurableFiles.sync(current);
  }
}
