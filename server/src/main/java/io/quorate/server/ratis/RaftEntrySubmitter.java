package io.quorate.server.ratis;

import io.quorate.command.Entry;
import io.quorate.command.TermIndex;
import io.quorate.ratis.EntrySubmission;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.Leadership;
import io.quorate.server.ratis.workaround.FollowerLog;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Submits proposed entries to Ratis on the caller's thread, and tracks the entries that were
 * acknowledged before they committed. Thread-safe.
 */
final class RaftEntrySubmitter {
  private record Appended(TermIndex position, long nanos) {}

  private final LocalRaftMember division;
  private final LeaderReadiness readiness;
  private final HighWatermark highWatermark;
  private final PendingEntries pending;
  private final EpochFencingInterceptor epochGate;
  private final RaftFence fence;
  private final ElectionMonitor elections;
  private final Supplier<String> leaderAddress;

  /** The position of the last entry that was acknowledged before it was committed. */
  private volatile TermIndex lastTentative = TermIndex.NONE;

  /** An entry whose commit is being timed. Once it has committed, the next one takes its place. */
  private volatile Appended timed = new Appended(TermIndex.NONE, 0);

  private volatile boolean tentativeAcksAllowed = true;

  RaftEntrySubmitter(
      LocalRaftMember division,
      LeaderReadiness readiness,
      HighWatermark highWatermark,
      PendingEntries pending,
      EpochFencingInterceptor epochGate,
      RaftFence fence,
      ElectionMonitor elections,
      Supplier<String> leaderAddress) {
    this.division = division;
    this.readiness = readiness;
    this.highWatermark = highWatermark;
    this.pending = pending;
    this.epochGate = epochGate;
    this.fence = fence;
    this.elections = elections;
    this.leaderAddress = leaderAddress;
  }

  /**
   * Appends an entry if this node is a ready leader.
   *
   * @param onDisk the callback that acknowledges the entry before it commits, or null if there is
   *     none
   */
  CompletableFuture<CommittedEntry> submit(Entry entry, @Nullable Consumer<TermIndex> onDisk) {
    Leadership now = readiness.leadership();
    if (!now.isLeader()) {
      return CompletableFuture.failedFuture(
          RequestException.notLeader(leaderAddress.get(), "this node is not the leader"));
    }
    if (!now.ready()) {
      return CompletableFuture.failedFuture(
          RequestException.unavailable(readiness.notReadyReason(now.term())));
    }
    CompletableFuture<CommittedEntry> result = pending.add();
    RaftServer.Division current = division.current();
    if (current == null
        || fence.reason().isPresent()
        || !epochGate.tryAppend(() -> append(current, entry, result, onDisk))) {
      // This node's state changed after the leadership check above. That change fails all pending
      // entries, but may have happened just before this entry was registered, so fail this entry
      // explicitly.
      result.completeExceptionally(
          RequestException.unavailable(readiness.notReadyReason(now.term())));
    }
    return result;
  }

  private void append(
      RaftServer.Division current,
      Entry entry,
      CompletableFuture<CommittedEntry> result,
      @Nullable Consumer<TermIndex> onDisk) {
    EntrySubmission submission = pending.submit(current, entry, result);
    TermIndex position = submission == null ? null : submission.position();
    if (position == null) {
      return;
    }
    if (timed.position().term() != position.term() || commitWait(current).isZero()) {
      timed = new Appended(position, System.nanoTime());
    }
    if (onDisk == null) {
      return;
    }
    // This callback runs on the log writer thread, which must not take any log lock. Checking the
    // term is enough to know that the entry is still in the log, because a leader never truncates
    // its log during its own term.
    Runnable written =
        () -> {
          if (!result.isDone()
              && tentativeAcksAllowed
              && current.getRaftLog().getFlushIndex() >= position.index()
              && current.getInfo().getCurrentTerm() == position.term()
              && !epochGate.blocksLocalAppends()
              && readiness.mayLead(position.term())
              && elections.mayAcknowledgeTentatively(position.term(), commitWait(current))) {
            lastTentative = position;
            onDisk.accept(position);
          }
        };
    FollowerLog.of(() -> current).afterQueuedWrites(written);
  }

  /**
   * Returns how long the timed entry has been waiting, or zero if it is committed. Takes no lock.
   */
  private Duration commitWait(RaftServer.Division current) {
    Appended entry = timed;
    return entry.position().index() <= current.getRaftLog().getLastCommittedIndex()
        ? Duration.ZERO
        : Duration.ofNanos(System.nanoTime() - entry.nanos());
  }

  void allowTentativeAcks(boolean allowed) {
    tentativeAcksAllowed = allowed;
  }

  long acknowledgedIndex() {
    TermIndex last = lastTentative;
    return last.term() == readiness.readyTerm()
        ? Math.max(highWatermark.commitIndex(), last.index())
        : highWatermark.commitIndex();
  }
}
