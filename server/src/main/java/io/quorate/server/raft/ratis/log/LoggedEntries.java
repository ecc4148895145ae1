package io.quorate.server.raft.ratis.log;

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

/** Reads and shortens a log that is not open. */
public final class LoggedEntries {
  /** Far above the largest entry. */
  private static final SizeInBytes MOST = SizeInBytes.valueOf("64MB");

  private LoggedEntries() {}

  /** Position of the last entry of any kind; {@link TermIndex#NONE} when there is none. */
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

  /** The last entry of any kind. */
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

  /** As Ratis has written it down; empty when the group was never open. */
  public static Optional<LogEntryProto> committedConfiguration(Path current) throws IOException {
    Path file = current.resolve("raft-meta.conf");
    return Files.exists(file)
        ? Optional.of(LogEntryProto.parseFrom(Files.readAllBytes(file)))
        : Optional.empty();
  }

  /** The last one that is known: committed, or in the log after that. */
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

  /** Gives the entries above the index that hold commands, oldest first. */
  public static void after(Path current, long index, BiConsumer<TermIndex, Entry> taker)
      throws IOException {
    for (LogSegmentFile segment : LogSegmentFile.scan(current)) {
      if (segment.end().orElse(Long.MAX_VALUE) > index) {
        read(segment, entry -> give(entry, index, taker));
      }
    }
  }

  private static void give(LogEntryProto entry, long after, BiConsumer<TermIndex, Entry> taker) {
    if (entry.getIndex() > after && entry.hasStateMachineLogEntry()) {
      taker.accept(
          new TermIndex(entry.getTerm(), entry.getIndex()), QuorateStateMachine.decode(entry));
    }
  }

  private static void read(LogSegmentFile segment, Consumer<LogEntryProto> taker)
      throws IOException {
    LogSegment.readSegmentFile(
        segment.file().toFile(),
        LogSegmentPath.matchLogSegment(segment.file()).getStartEnd(),
        MOST,
        RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
        null,
        taker);
  }

  /** Finishes an interrupted truncation and removes a torn final record. */
  public static void mend(Path current) throws IOException {
    TruncationMarker.finish(current);
    for (LogSegmentFile segment : LogSegmentFile.scan(current)) {
      if (segment.isOpen()) {
        OptionalLong tear =
            LogSegmentScan.scan(segment, new TermIndex(0, segment.start() - 1)).tornAt();
        if (tear.isPresent()) {
          LogVerifier.cut(new LogSummary.Tear(segment.file(), tear.getAsLong()));
        }
      }
    }
  }

  /** Cuts off what is above the position by its index or its term; durable on return. */
  public static void cut(Path current, TermIndex end) throws IOException {
    for (LogSegmentFile segment : LogSegmentFile.scan(current).reversed()) {
      if (segment.start() > end.index()) {
        DurableFiles.delete(segment.file());
        continue;
      }
      OptionalLong start = LogSegmentScan.startAbove(segment, end);
      if (start.isEmpty() && segment.end().orElse(-1) <= end.index()) {
        break; // Earlier segments have nothing above the position either.
      }
      // The name of an open segment does not say where it ends, so a crash here does no harm.
      Path open = segment.reopen();
      DurableFiles.truncate(open, start.orElse(segment.sizeBytes()));
    }
    DurableFiles.sync(current);
  }
}
