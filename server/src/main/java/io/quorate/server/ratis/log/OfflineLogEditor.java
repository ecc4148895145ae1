package io.quorate.server.ratis.log;

import io.quorate.command.Entry;
import io.quorate.command.TermIndex;
import io.quorate.ratis.QuorateStateMachine;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.SizeInBytes;

/** Reads and truncates the files of a Raft log while Ratis does not have it open. */
public final class OfflineLogEditor {
  /** The size limit for reading an entry, which is far above the largest possible entry. */
  private static final SizeInBytes MAX_ENTRY_SIZE = SizeInBytes.valueOf("64MB");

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

  /** Returns the last entry of any type, or empty if the log is empty. */
  public static Optional<LogEntryProto> last(Path current) throws IOException {
    AtomicReference<LogEntryProto> last = new AtomicReference<>();
    for (LogSegmentFile segment : LogSegmentFile.scan(current).reversed()) {
      read(segment, last::set);
      if (last.get() != null) {
        break;
      }
    }
    return Optional.ofNullable(last.get());
  }

  /**
   * Returns the committed configuration that Ratis stored in {@code raft-meta.conf}, or empty if
   * the group has never been opened.
   */
  public static Optional<LogEntryProto> committedConfiguration(Path current) throws IOException {
    Path file = current.resolve("raft-meta.conf");
    return Files.exists(file)
        ? Optional.of(LogEntryProto.parseFrom(Files.readAllBytes(file)))
        : Optional.empty();
  }

  /**
   * Returns the latest Raft configuration. This is the last configuration entry in the log if that
   * is newer than the committed configuration, and the committed configuration otherwise.
   */
  public static Optional<RaftConfigurationProto> configuration(Path current) throws IOException {
    AtomicReference<LogEntryProto> last = new AtomicReference<>();
    committedConfiguration(current).ifPresent(last::set);
    for (LogSegmentFile segment : LogSegmentFile.scan(current)) {
      long known = last.get() == null ? -1 : last.get().getIndex();
      if (segment.end().orElse(Long.MAX_VALUE) > known) {
        read(
            segment,
            entry -> {
              if (entry.hasConfigurationEntry() && entry.getIndex() > known) {
                last.set(entry);
              }
            });
      }
    }
    return Optional.ofNullable(last.get()).map(LogEntryProto::getConfigurationEntry);
  }

  /** Passes each command entry above the index to the consumer, oldest first. */
  public static void forEachAfter(Path current, long index, BiConsumer<TermIndex, Entry> consumer)
      throws IOException {
    for (LogSegmentFile segment : LogSegmentFile.scan(current)) {
      if (segment.end().orElse(Long.MAX_VALUE) > index) {
        read(segment, entry -> acceptIfAfter(entry, index, consumer));
      }
    }
  }

  private static void acceptIfAfter(
      LogEntryProto entry, long after, BiConsumer<TermIndex, Entry> consumer) {
    if (entry.getIndex() > after && entry.hasStateMachineLogEntry()) {
      consumer.accept(
          new TermIndex(entry.getTerm(), entry.getIndex()), QuorateStateMachine.decode(entry));
    }
  }

  private static void read(LogSegmentFile segment, Consumer<LogEntryProto> consumer)
      throws IOException {
    LogSegment.readSegmentFile(
        segment.file().toFile(),
        LogSegmentPath.matchLogSegment(segment.file()).getStartEnd(),
        MAX_ENTRY_SIZE,
        RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
        null,
        consumer);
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
