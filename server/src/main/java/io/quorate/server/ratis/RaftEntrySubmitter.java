package io.quorate.server.ratis;

import io.quorate.command.Entry;
import io.quorate.command.TermIndex;
import io.quorate.ratis.EntrySubmission;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Leadership;
import io.quorate.server.ratis.workaround.FollowerLog;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Submits proposed entries to Ratis on the caller's thread, and tracks the entries that were
 * acknowledged before they committed. Thread-safe.
 */
final class RaftEntrySubmitter {
  private final RatisGroup group;

  /** The position of the last entry that was acknowledged before it was committed. */
  private volatile TermIndex lastTentative = TermIndex.NONE;

  RaftEntrySubmitter(RatisGroup group) {
    this.group = group;
  }

  /**
   * Appends an entry if this node is a ready leader.
   *
   * @param onDisk the callback that acknowledges the entry before it commits, or null if there is
   *     none
   */
  CompletableFuture<CommittedEntry> submit(Entry entry, @Nullable Consumer<TermIndex> onDisk) {
    Leadership now = group.readiness.leadership();
    if (!now.isLeader()) {
      return CompletableFuture.failedFuture(
          RequestException.notLeader(group.leaderAddress(), "this node is not the leader"));
    }
    if (!now.ready()) {
      return CompletableFuture.failedFuture(
          RequestException.unavailable(group.readiness.notReadyReason(now.term())));
    }
    CompletableFuture<CommittedEntry> result = group.pending.add();
    RaftServer.Division current = group.division.current();
    if (current == null
        || group.fence.isRaised()
        || !group.epochGate.tryAppend(() -> append(current, entry, result, onDisk))) {
      // This node's state changed after the leadership check above. That change fails all pending
      // entries, but may have happened just before this entry was registered, so fail this entry
      // explicitly.
      result.completeExceptionally(
          RequestException.unavailable(group.readiness.notReadyReason(now.term())));
    }
    return result;
  }

  private void append(
      RaftServer.Division current,
      Entry entry,
      CompletableFuture<CommittedEntry> result,
      @Nullable Consumer<TermIndex> onDisk) {
    EntrySubmission submission = group.pending.submit(current, entry, result);
    TermIndex position = onDisk == null ? null : submission.position();
    if (onDisk == null || position == null) {
      return;
    }
    // This callback runs on the log writer thread, which must not take any log lock. Checking the
    // term is enough to know that the entry is still in the log, because a leader never truncates
    // its log during its own term.
    Runnable written =
        () -> {
          if (!result.isDone()
              && current.getRaftLog().getFlushIndex() >= position.index()
              && current.getInfo().getCurrentTerm() == position.term()
              && !group.epochGate.blocksLocalAppends()
              && group.readiness.mayLead(position.term())
              && group.elections().mayAcknowledgeTentatively(position.term())) {
            lastTentative = position;
            onDisk.accept(position);
          }
        };
    FollowerLog.of(() -> current).afterQueuedWrites(written);
  }

  long acknowledgedIndex() {
    TermIndex last = lastTentative;
    return last.term() == group.readiness.readyTerm()
        ? Math.max(group.commitIndex(), last.index())
        : group.commitIndex();
  }
}
