package io.quorate.server.raft.ratis.workaround;

import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.VoteFile;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogBarrier;
import org.apache.ratis.util.DataQueue;
import org.jspecify.annotations.Nullable;

/** What {@link DurableAppends} asks of this node's log. */
public interface FollowerLog {
  /** The index after the last entry, written or not. */
  long nextIndex();

  /** Whether exactly this entry is in the log, written or not. */
  boolean contains(TermIndex entry);

  /** The last index that was fsynced; while a truncation is queued it may still say what was. */
  long flushedIndex();

  /**
   * Runs the task on the log's writer, after what is queued; never, if the log fails or is busy.
   */
  void afterQueuedWrites(Runnable task);

  /**
   * Whether the node is in that term. What the log contained before a yes was there when a later
   * term's vote was granted.
   */
  boolean isInTerm(long term);

  /** Of the division, as long as it runs; empty otherwise. */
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
          Object writer = PrivateField.of(current.getRaftLog(), "fileLogWorker");
          LogBarrier.offer((DataQueue<?>) PrivateField.of(writer, "queue"), task);
        }
      }

      @Override
      public boolean isInTerm(long term) {
        RaftServer.Division current = division.get();
        if (current == null) {
          return false;
        }
        // Ratis grants a vote and raises its term under this lock. It goes on in a term that it
        // could not write down, and would be back in the old one after a restart.
        synchronized (current) {
          return current.getInfo().getCurrentTerm() == term && VoteFile.isCurrent(current);
        }
      }
    };
  }
}
