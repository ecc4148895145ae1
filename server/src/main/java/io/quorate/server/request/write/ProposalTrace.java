package io.quorate.server.request.write;

import io.quorate.server.api.RequestTrace;
import io.quorate.server.api.RequestTrace.Phase;
import io.quorate.server.api.RequestTrace.PhaseSpan;
import io.quorate.server.raft.CommittedEntry;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Follows a write through the {@link Proposer}. The proposer and apply threads only note times, and
 * the thread that completes the write creates the spans. Thread-safe.
 */
final class ProposalTrace {
  private final RequestTrace trace;
  private final long queuedNanos = System.nanoTime();
  private long submittedNanos;
  private long appliedNanos;

  /** The number of commands in the write's log entry, or 0 if it has not been submitted. */
  private int entryCommands;

  private @Nullable CommittedEntry applied;

  private ProposalTrace(RequestTrace trace) {
    this.trace = trace;
  }

  /**
   * Traces a command that is about to be proposed. The returned future completes like the command's
   * own, after the spans have been recorded.
   */
  static CompletableFuture<Proposer.ProposalResult> follow(Proposer.Item item, RequestTrace trace) {
    var proposal = new ProposalTrace(trace);
    item.trace = proposal;
    return item.future.whenComplete((_, failure) -> proposal.finish(failure));
  }

  /**
   * Notes that the write is submitted to Raft. If an earlier entry deferred the write, the time
   * that this entry took counts as time in the queue.
   */
  synchronized void onSubmitted(int commands) {
    submittedNanos = System.nanoTime();
    entryCommands = commands;
    applied = null;
  }

  synchronized void onApplied(CommittedEntry entry) {
    appliedNanos = System.nanoTime();
    applied = entry;
  }

  /**
   * Records the phases that the write has reached. A write that failed or was acknowledged before
   * its commit has no apply phase.
   */
  private synchronized void finish(@Nullable Throwable failure) {
    long now = System.nanoTime();
    PhaseSpan queue = trace.start(Phase.PROPOSAL_QUEUE, queuedNanos);
    if (entryCommands == 0) {
      queue.end(now, failure);
      return;
    }
    queue.end(submittedNanos, null);
    PhaseSpan replicate =
        trace.start(Phase.REPLICATE, submittedNanos).set("quorate.entry.commands", entryCommands);
    CommittedEntry entry = applied;
    if (entry == null || failure != null) {
      replicate.end(now, failure);
      return;
    }
    replicate
        .set("quorate.entry.term", entry.position().term())
        .set("quorate.entry.index", entry.position().index())
        .end(entry.applyStartNanos(), null);
    trace.onApplied(entryCommands);
    trace.start(Phase.APPLY, entry.applyStartNanos()).end(appliedNanos, null);
  }
}
