package io.quorate.server.ratis;

import com.google.protobuf.ByteString;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.ShippedEntry;
import io.quorate.ratis.QuorateStateMachine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.ThreadProgress;
import io.quorate.server.raft.RetainedLog;
import io.quorate.server.ratis.workaround.DurableAppendInterceptor;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogBytes;
import org.jspecify.annotations.Nullable;

/**
 * Reports the progress of this node's Raft log: where it starts and ends, and how much of it is
 * committed, applied and replicated. Thread-safe.
 */
public final class RaftLogProgress implements RetainedLog {
  /**
   * The number of log entries that the state machine can replay at startup without a noticeable
   * delay.
   */
  private static final long REPLAY_BACKLOG_THRESHOLD = 1000;

  private static final long FLUSH_POLL_NANOS = 200_000;

  private final LocalRaftMember division;
  private final DurableAppendInterceptor appends;
  private final LocalState state;
  private final HighWatermark highWatermark;
  private final HighWatermarkGate gate;
  private final LongSupplier slowBytes;
  private final CommitTimeHistory commits =
      new CommitTimeHistory(this::commitIndex, System::nanoTime);
  private volatile long lastIndexAtStart = -1;

  RaftLogProgress(
      LocalRaftMember division,
      DurableAppendInterceptor appends,
      LocalState state,
      HighWatermark highWatermark,
      HighWatermarkGate gate,
      LongSupplier slowBytes) {
    this.gate = gate;
    this.slowBytes = slowBytes;
    this.highWatermark = highWatermark;
    this.division = division;
    this.appends = appends;
    this.state = state;
  }

  /**
   * Records where the Raft log ends at startup, so that {@link #isReplaying} can tell how much of
   * it remains to be replayed.
   */
  void opened() {
    lastIndexAtStart = division.lastIndex();
  }

  /**
   * Samples the Raft commit index, so that the commit time of a log entry can be estimated later.
   * Called periodically.
   */
  void poll() {
    commits.poll();
  }

  private long commitIndex() {
    return highWatermark.cappedCommitIndex();
  }

  /**
   * How far the entries have come. All indexes are -1 while the local Raft member is stopped.
   *
   * @param committed Ratis' commit index, which disregards a write quorum
   * @param isApplying whether an entry may be applied, but has not been
   * @param awaitsWriteQuorum whether the next entry to apply needs more replicas
   * @param slowBytes see {@link SlowTransferCounter}
   */
  public record Positions(
      long last,
      long flushed,
      long committed,
      long applied,
      boolean isApplying,
      boolean awaitsWriteQuorum,
      long slowBytes) {}

  /** Returns the current positions. Blocks while the log is locked. */
  public Positions positions() {
    RaftServer.Division current = division.current();
    if (current == null || !current.getRaftLog().isOpened()) {
      return new Positions(-1, -1, -1, -1, false, false, slowBytes.getAsLong());
    }
    RaftLog log = current.getRaftLog();
    boolean applying = isApplying();
    return new Positions(
        log.getNextIndex() - 1,
        log.getFlushIndex(),
        log.getLastCommittedIndex(),
        state.applied().index(),
        applying,
        !applying && gate.isBlocked(),
        slowBytes.getAsLong());
  }

  private boolean isApplying() {
    RaftServer.Division current = division.current();
    if (current == null || division.applyFailure() != null) {
      return false;
    }
    long target =
        gate.isBlocked() ? gate.lastAppliedIndex() : current.getRaftLog().getLastCommittedIndex();
    return target > state.applied().index();
  }

  /** Returns the progress of the thread that applies entries. */
  public ThreadProgress applier() {
    return new ThreadProgress() {
      @Override
      public @Nullable Thread thread() {
        return isApplying() ? gate.lastApplier() : null;
      }

      @Override
      public long position() {
        return state.applied().index();
      }
    };
  }

  /** Returns whether the entries that were in the log at startup are applied. Takes no lock. */
  public boolean hasReplayed() {
    return state.applied().index() >= lastIndexAtStart;
  }

  /** Returns the first index of the local log, or -1 if the local Raft member is stopped. */
  public long startIndex() {
    RaftServer.Division current = division.current();
    return current == null ? -1 : current.getRaftLog().getStartIndex();
  }

  /** Returns the position of the last entry in the local log, whether or not it is committed. */
  public TermIndex end() {
    RaftServer.Division current = division.current();
    var last =
        current == null || !current.getRaftLog().isOpened()
            ? null
            : current.getRaftLog().getLastEntryTermIndex();
    return last == null ? state.applied() : new TermIndex(last.getTerm(), last.getIndex());
  }

  /**
   * Blocks until the last entry in the local log is on disk. Returns false if the timeout expires
   * first.
   */
  boolean flush(Duration timeout) {
    Deadline deadline = Deadline.after(timeout);
    RaftServer.Division current = division.current();
    while (current != null && current.getRaftLog().getFlushIndex() < division.lastIndex()) {
      if (deadline.isPast()) {
        return false;
      }
      LockSupport.parkNanos(FLUSH_POLL_NANOS);
    }
    return true;
  }

  /** Returns whether the log is open. If it closes during a call, that call can throw. */
  public boolean isOpen() {
    RaftServer.Division current = division.current();
    return current != null && current.getRaftLog().isOpened();
  }

  /** Returns the position of the last entry that this node knows to be committed or has applied. */
  public TermIndex committed() {
    TermIndex applied = state.applied();
    RaftServer.Division current = division.current();
    var last =
        current == null || !current.getRaftLog().isOpened()
            ? null
            : current.getRaftLog().getTermIndex(commitIndex());
    return last == null || last.getIndex() <= applied.index()
        ? applied
        : new TermIndex(last.getTerm(), last.getIndex());
  }

  /**
   * Returns the in-sync sets that may be in effect according to the local log, oldest first. These
   * are the last committed set and any uncommitted changes after it.
   *
   * @param known the in-sync set as of the entry at {@code index}, or empty if none had been set
   * @param committed the commit index
   */
  public List<ReplicaSet> replicas(Optional<ReplicaSet> known, long index, long committed)
      throws IOException {
    List<ReplicaSet> found = new ArrayList<>(known.stream().toList());
    entriesAfter(
        index,
        (entry, entryIndex) -> {
          Optional<ReplicaSet> set = QuorateStateMachine.replicas(entry);
          if (set.isPresent() && entryIndex <= committed) {
            found.clear();
          }
          set.ifPresent(found::add);
        });
    return found;
  }

  /**
   * Passes each command entry above the given index to the consumer, with its index, in log order.
   */
  public void entriesAfter(long index, ObjLongConsumer<Entry> consumer) throws IOException {
    RaftServer.Division current = division.current();
    if (current != null && current.getRaftLog().isOpened()) {
      RaftLog log = current.getRaftLog();
      for (long next = Math.max(index + 1, log.getStartIndex());
          next < log.getNextIndex();
          next++) {
        LogEntryProto entry = log.get(next);
        if (entry != null && entry.hasStateMachineLogEntry()) {
          consumer.accept(QuorateStateMachine.decode(entry), next);
        }
      }
    }
  }

  @Override
  public Optional<ShippedEntry> entry(long index) throws IOException {
    RaftServer.Division current = division.current();
    if (current == null || !current.getRaftLog().isOpened()) {
      throw new IOException("the Raft log is closed");
    }
    RaftLog log = current.getRaftLog();
    LogEntryProto entry;
    try {
      entry = log.get(index);
    } catch (IOException e) {
      if (index < log.getStartIndex()) {
        return Optional.empty(); // The segment was purged while it was being loaded.
      }
      throw e;
    } catch (IllegalStateException e) {
      throw new IOException("the Raft log is closed", e);
    }
    return Optional.ofNullable(entry).map(RaftLogProgress::toShipped);
  }

  private static ShippedEntry toShipped(LogEntryProto entry) {
    ByteBuffer data = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
    return ShippedEntry.newBuilder()
        .setTerm(entry.getTerm())
        .setData(ByteString.copyFrom(data))
        .build();
  }

  /**
   * Returns the size in bytes of the local log after the given index, or empty if the log does not
   * go back that far.
   */
  public OptionalLong bytesAfter(long index) {
    RaftServer.Division current = division.current();
    return current == null ? OptionalLong.empty() : LogBytes.after(current.getRaftLog(), index);
  }

  /**
   * Returns the number of bytes of log entries that this node has received from leaders since it
   * started.
   */
  public long bytesReceived() {
    return appends.receivedBytes();
  }

  /**
   * Returns how long ago the entry following the given index was committed. Returns zero if no
   * later entry is committed, and empty if it was committed before this node began sampling.
   */
  public Optional<Duration> sinceNextCommitAfter(long index) {
    return commits.sinceNextAfter(index);
  }

  /**
   * On the leader, returns the lowest match index among all other peers, including any peer that is
   * being added. Every peer has fsynced the log up to this index. Returns -1 if there is no other
   * peer or a peer's match index is unknown.
   */
  public long commonMatchIndex() {
    RaftServer.Division current = division.current();
    long[] matchIndexes = current == null ? null : current.getInfo().getFollowerMatchIndices();
    // The array of match indexes is incomplete while Ratis restarts replication to a peer.
    return matchIndexes == null || matchIndexes.length < division.membership().peers().size() - 1
        ? -1
        : Arrays.stream(matchIndexes).min().orElse(-1);
  }

  /**
   * Returns whether the state machine still has to replay many committed entries that were in the
   * log at startup. If elected now, this node would not become ready quickly.
   */
  public boolean isReplaying() {
    long applied = state.applied().index();
    return applied < lastIndexAtStart && commitIndex() - applied > REPLAY_BACKLOG_THRESHOLD;
  }

  /**
   * Returns a phrase for status messages that says how much of the log the state machine has
   * applied.
   */
  @Override
  public String toString() {
    return "has applied " + state.applied().index() + " of " + commitIndex() + " entries";
  }
}
