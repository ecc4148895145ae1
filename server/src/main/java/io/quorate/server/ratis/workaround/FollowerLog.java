package io.quorate.server.ratis.workaround;

import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.VoteFile;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogBarrier;
import org.jspecify.annotations.Nullable;

/**
 * The view of the local Raft log that {@link DurableAppendInterceptor} needs to verify
 * acknowledgments.
 */
public interface FollowerLog {
  /** Returns the index that follows the last entry, whether or not that entry is on disk. */
  long nextIndex();

  /**
   * Returns whether the log contains an entry with this term and index, whether or not it is on
   * disk.
   */
  boolean contains(TermIndex entry);

  /**
   * Returns the last index that was fsynced. While a truncation is queued, the index may still
   * refer to the entries that are being replaced.
   */
  long flushedIndex();

  /**
   * Runs the task on the log writer thread after all queued writes. The task never runs if the log
   * fails or its queue is full.
   */
  void afterQueuedWrites(Runnable task);

  /**
   * Returns whether this node is still in the given Raft term. If so, the entries that are already
   * in its log are safe to acknowledge, because the node will compare candidates against those
   * entries when it votes in any later term.
   */
  boolean isInTerm(long term);

  /**
   * Returns a view of the local Raft member's log. The log appears empty while the member is not
   * running.
   */
  static FollowerLog of(Supplier<RaftServer.@Nullable Division> division) {
    return new FollowerLog() {
      @Override
      public long nextIndex() {
        RaftServer.Division current = division.get();
        return current == null ? 0 : current.getRaftLog().getNextIndex();
      }

      @Override
      public boolean contains(TermIndex entry) {
        RaftServer.Division current = division.get();
        return current != null && entry.equals(current.getRaftLog().getTermIndex(entry.getIndex()));
      }

      @Override
      public long flushedIndex() {
        RaftServer.Division current = division.get();
        return current == null ? -1 : current.getRaftLog().getFlushIndex();
      }

      @Override
      public void afterQueuedWrites(Runnable task) {
        RaftServer.Division current = division.get();
        if (current != null) {
          LogBarrier.offer(current.getRaftLog(), task);
        }
      }

      @Override
      public boolean isInTerm(long term) {
        RaftServer.Division current = division.get();
        if (current == null) {
          return false;
        }
        // Ratis grants votes and raises its term under this lock. Also check that the term is on
        // disk. If Ratis fails to persist a new term, it continues in that term anyway, and would
        // return to the old term after a restart.
        synchronized (current) {
          return current.getInfo().getCurrentTerm() == term && VoteFile.isCurrent(current);
        }
      }
    };
  }
}
