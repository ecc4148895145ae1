package io.quorate.server.raft.ratis;

import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.ratis.QuorateStateMachine;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.ratis.workaround.DurableAppends;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongUnaryOperator;
import java.util.function.ObjLongConsumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogBytes;

/** How far this node's log reaches, is committed and applied, and is held by others. Any thread. */
public final class LogProgress {
  /** Entries. */
  private static final long REPLAYED_IN_A_MOMENT = 1000;

  private static final long FLUSH_LOOK_NANOS = 200_000;

  private final RaftDivision division;
  private final DurableAppends appends;
  private final LocalState state;
  private final LongUnaryOperator held;
  private final CommitTimes commits = new CommitTimes(this::commitIndex, System::nanoTime);
  private volatile long loggedAtStart = -1;

  /**
   * @param held of what Ratis calls committed, up to where it counts
   */
  LogProgress(
      RaftDivision division, DurableAppends appends, LocalState state, LongUnaryOperator held) {
    this.held = held;
    this.division = division;
    this.appends = appends;
    this.state = state;
  }

  /** The group has been opened. */
  void opened() {
    loggedAtStart = lastIndex();
  }

  /** Called every {@link Ticker#TICK}. */
  void look() {
    commits.look();
  }

  long commitIndex() {
    RaftServer.Division current = division.current();
    return current == null ? -1 : held.applyAsLong(current.getRaftLog().getLastCommittedIndex());
  }

  /** First index of the local log. */
  public long startIndex() {
    RaftServer.Division current = division.current();
    return current == null ? -1 : current.getRaftLog().getStartIndex();
  }

  /** Position of the last entry of the local log, committed or not. */
  public TermIndex end() {
    RaftServer.Division current = division.current();
    var last =
        current == null || !current.getRaftLog().isOpened()
            ? null
            : current.getRaftLog().getLastEntryTermIndex();
    return last == null ? state.applied() : new TermIndex(last.getTerm(), last.getIndex());
  }

  /** Whether the last entry of the local log says who the members are. */
  boolean endsInConfiguration() throws IOException {
    RaftServer.Division current = division.current();
    LogEntryProto last = current == null ? null : current.getRaftLog().get(lastIndex());
    return last != null && last.hasConfigurationEntry();
  }

  /** Blocks until the last entry of the local log is on the disk; false = it is not, in time. */
  boolean flush(Duration limit) {
    Deadline deadline = Deadline.after(limit);
    RaftServer.Division current = division.current();
    while (current != null && current.getRaftLog().getFlushIndex() < lastIndex()) {
      if (deadline.isPast()) {
        return false;
      }
      LockSupport.parkNanos(FLUSH_LOOK_NANOS);
    }
    return true;
  }

  /** The last entry that is committed, as far as this node was told, or that it has applied. */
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
   * Who may belong to the group, as the local log has it, oldest first.
   *
   * @param known as of the entry at {@code index}; empty = nobody has said yet
   * @param committed up to this entry only the last one counts
   */
  public List<ReplicaSet> replicas(Optional<ReplicaSet> known, long index, long committed)
      throws IOException {
    List<ReplicaSet> found = new ArrayList<>(known.stream().toList());
    entriesAfter(
        index,
        (entry, at) -> {
          Optional<ReplicaSet> set = QuorateStateMachine.replicas(entry);
          if (set.isPresent() && at <= committed) {
            found.clear();
          }
          set.ifPresent(found::add);
        });
    return found;
  }

  /** Gives the entries above the index that hold commands, each with its index, oldest first. */
  public void entriesAfter(long index, ObjLongConsumer<Entry> taker) throws IOException {
    RaftServer.Division current = division.current();
    if (current != null && current.getRaftLog().isOpened()) {
      RaftLog log = current.getRaftLog();
      for (long next = Math.max(index + 1, log.getStartIndex());
          next < log.getNextIndex();
          next++) {
        LogEntryProto entry = log.get(next);
        if (entry != null && entry.hasStateMachineLogEntry()) {
          taker.accept(QuorateStateMachine.decode(entry), next);
        }
      }
    }
  }

  /** Last index of the local log, committed or not. */
  long lastIndex() {
    RaftServer.Division current = division.current();
    return current == null ? -1 : current.getRaftLog().getNextIndex() - 1;
  }

  /** Size of the local log after this entry; empty when it does not reach back so far. */
  public OptionalLong bytesAfter(long index) {
    RaftServer.Division current = division.current();
    return current == null ? OptionalLong.empty() : LogBytes.after(current.getRaftLog(), index);
  }

  /** Bytes of log entries that leaders have sent to this node since it started. */
  public long bytesReceived() {
    return appends.receivedBytes();
  }

  /**
   * For how long an entry after this one has been committed; zero when there is none, empty when
   * that was before this node looked.
   */
  public Optional<Duration> sinceNextCommitAfter(long index) {
    return commits.sinceNextAfter(index);
  }

  /**
   * For the leader: up to where the log of every other peer is known to match ours, fsynced, of one
   * that is just being added too; -1 = not known of all, or there is no other.
   */
  public long commonMatchIndex() {
    RaftServer.Division current = division.current();
    long[] known = current == null ? null : current.getInfo().getFollowerMatchIndices();
    // One less while Ratis replaces the appender of a peer.
    return known == null || known.length < division.membership().peers().size() - 1
        ? -1
        : Arrays.stream(known).min().orElse(-1);
  }

  /**
   * Whether the state still lacks much of what the log had at the start and is committed: as a
   * leader this node would not be ready soon.
   */
  public boolean replays() {
    long applied = state.applied().index();
    return applied < loggedAtStart && commitIndex() - applied > REPLAYED_IN_A_MOMENT;
  }

  /** In words. */
  @Override
  public String toString() {
    return "has applied " + state.applied().index() + " of " + commitIndex() + " entries";
  }
}
