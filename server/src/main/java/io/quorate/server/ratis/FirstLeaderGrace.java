package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Lets the first leader of newly started nodes commit an entry before it can be replaced. New JVMs
 * must load the replication code first, which can take longer than any election timeout on a busy
 * machine. Thread-safe.
 *
 * <p>Until this node has seen such a commit, it assumes that the candidate that it voted for in the
 * latest term has won, or else the first that asked. It denies the pre-votes of other nodes for the
 * grace period. That candidate may try again at any time, which resolves a split vote.
 */
final class FirstLeaderGrace {
  private final Duration period;
  private final LongFunction<Optional<String>> votedFor;
  private volatile boolean ended;

  @GuardedBy("this")
  private long term;

  @GuardedBy("this")
  private String candidate = "";

  @GuardedBy("this")
  private long requestNanos;

  /**
   * Creates a grace period, which is disabled if it is zero.
   *
   * @param votedFor the other node that this node voted for in a term, if any
   */
  FirstLeaderGrace(Duration period, LongFunction<Optional<String>> votedFor) {
    this.votedFor = votedFor;
    this.period = period;
  }

  /** Records a request for a vote that is not a pre-vote. */
  synchronized void onVoteRequest(String from, long candidateTerm, long nowNanos) {
    if (candidateTerm > term) {
      term = candidateTerm;
      candidate = from;
      requestNanos = nowNanos;
    }
  }

  synchronized boolean deniesPreVote(String from, long nowNanos) {
    return !ended
        && term > 0
        && !from.equals(votedFor.apply(term).orElse(candidate))
        && nowNanos - requestNanos < period.toNanos();
  }

  /** Returns how long this node may lead without hearing from a majority, or zero after the end. */
  Duration period() {
    return ended ? Duration.ZERO : period;
  }

  /** Records that a leader has committed an entry of its term. */
  void end() {
    ended = true;
  }
}
