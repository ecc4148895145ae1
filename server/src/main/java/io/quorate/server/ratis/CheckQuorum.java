package io.quorate.server.ratis;

import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the local leader has lost contact with a majority of the voters. After one election
 * timeout without a majority, another node may have been elected, so the leader immediately rejects
 * requests that it can no longer serve as NOT_APPLIED instead of letting callers wait. Ratis itself
 * steps down only some time later. Polled by the ticker thread; any thread may read the result.
 */
final class CheckQuorum {
  private static final Logger LOG = LoggerFactory.getLogger(CheckQuorum.class);

  private final Replicator replicator;
  private final Supplier<Duration> timeoutSupplier;
  private final Runnable onChange;
  private long leaderTerm = -1;
  private long leaderSinceNanos;
  private long inContactSinceNanos;
  private volatile long isolatedTerm = -1;
  private volatile QuorumLoss lastQuorumLoss = new QuorumLoss(-1, 0);

  private record QuorumLoss(long term, long sinceNanos) {}

  /**
   * Creates the check.
   *
   * @param timeoutSupplier the current timeout, read on every poll. It lies between the minimum
   *     election timeout, after which followers may elect a new leader, and the maximum, some time
   *     after which Ratis steps down.
   * @param onChange the callback to run when the result of {@link #isIsolatedIn} changes
   */
  CheckQuorum(Replicator replicator, Supplier<Duration> timeoutSupplier, Runnable onChange) {
    this.replicator = replicator;
    this.timeoutSupplier = timeoutSupplier;
    this.onChange = onChange;
  }

  /**
   * Returns whether this node is the leader of the given term and has lost contact with the
   * majority.
   */
  boolean isIsolatedIn(long term) {
    return isolatedTerm == term;
  }

  /**
   * Returns the {@code System.nanoTime()} at which this node, as leader of the given term, lost
   * contact with the majority. Returns 0 if it was in contact at the end of that term, or was not
   * the leader.
   */
  long quorumLostSinceNanos(long term) {
    QuorumLoss loss = lastQuorumLoss;
    return loss.term() == term ? loss.sinceNanos() : 0;
  }

  /**
   * Checks whether this node, if it is the leader, is still in contact with a majority of the
   * voters. Called every few milliseconds, always from the same thread.
   */
  void poll(long nowNanos) {
    Leadership leadership = replicator.leadership();
    Duration timeout = timeoutSupplier.get();
    long before = isolatedTerm;
    isolatedTerm =
        leadership.isLeader() && isIsolated(leadership.term(), timeout, nowNanos)
            ? leadership.term()
            : -1;
    if (isolatedTerm != before) {
      if (isolatedTerm >= 0) {
        lastQuorumLoss = new QuorumLoss(isolatedTerm, nowNanos - timeout.toNanos());
        LOG.warn(
            "no response from a majority of the voters for {} ms; rejecting writes and linearizable"
                + " reads",
            timeout.toMillis());
      }
      onChange.run();
    }
    if (isolatedTerm >= 0 || !leadership.isLeader() || leadership.term() != lastQuorumLoss.term()) {
      inContactSinceNanos = nowNanos;
    } else if (nowNanos - inContactSinceNanos >= timeout.toNanos()) {
      // Forget the loss of quorum only after a full timeout in contact with the majority. A single
      // reply is not enough, because it may only announce that there is a new leader.
      lastQuorumLoss = new QuorumLoss(-1, 0);
    }
  }

  private boolean isIsolated(long term, Duration timeout, long nowNanos) {
    if (term != leaderTerm) {
      leaderTerm = term;
      leaderSinceNanos = nowNanos;
    }
    if (nowNanos - leaderSinceNanos < timeout.toNanos()) {
      return false;
    }
    Membership membership = replicator.membership();
    Set<String> responsive =
        Stream.concat(
                Stream.of(replicator.self()),
                membership
                    .allVoters()
                    .filter(voter -> isResponsive(replicator.sinceLastReply(voter), timeout)))
            .collect(Collectors.toSet());
    return !membership.isMajority(responsive);
  }

  private static boolean isResponsive(Optional<Duration> sinceReply, Duration timeout) {
    return sinceReply.filter(since -> since.compareTo(timeout) < 0).isPresent();
  }
}
