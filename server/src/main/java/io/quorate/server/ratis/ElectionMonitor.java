package io.quorate.server.ratis;

import io.quorate.server.raft.LeaderHistory;
import io.quorate.server.raft.Leadership;
import io.quorate.server.ratis.workaround.AdjustableElectionTimeouts;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the leaders and elections that this node observes, and adjusts its election timeouts.
 * Polled by the ticker thread.
 */
public final class ElectionMonitor {
  private final RatisGroup group;
  private final RaftServer server;
  private final RaftSettings settings;
  private final LeaderHistory history;
  private final CheckQuorum checkQuorum;
  private final VoteRecorder votes = new VoteRecorder();
  private final ElectionBackoff backoff = new ElectionBackoff();

  // The election timeout multiplier that was last passed to Ratis. Accessed only by the polling
  // thread.
  private int appliedMultiplier = 1;
  private RaftServer.@Nullable Division scaledDivision;

  /**
   * Creates the monitor.
   *
   * @param onQuorumChange the callback to run when the local leader loses or regains contact with
   *     the majority
   */
  ElectionMonitor(
      RatisGroup group, RaftServer server, RaftSettings settings, Runnable onQuorumChange) {
    this.group = group;
    this.server = server;
    this.settings = settings;
    this.history =
        new LeaderHistory(
            group,
            group::sinceLeaderContact,
            () -> Math.max(0, group.log().lastIndex() - group.commitIndex()),
            System::nanoTime);
    this.checkQuorum =
        new CheckQuorum(
            group,
            () -> settings.electionTimeoutMean().multipliedBy(backoff.multiplier()),
            onQuorumChange);
  }

  /**
   * Adjusts the election timeouts, records leader changes, and checks whether a local leader is
   * still in contact with a majority. Called every few milliseconds, always from the same thread.
   */
  void poll() {
    RaftServer.Division current = group.currentDivision();
    long nowNanos = System.nanoTime();
    if (current != null) {
      Leadership leadership = group.leadership();
      scaleTimeouts(
          current,
          backoff.poll(
              leadership.term(),
              group.commitIndex(),
              !leadership.leader().isEmpty(),
              !leadership.isLeader() && (group.log().isReplaying() || !group.keepsData()),
              nowNanos));
    }
    history.poll();
    checkQuorum.poll(nowNanos);
  }

  private void scaleTimeouts(RaftServer.Division current, int multiplier) {
    AdjustableElectionTimeouts.setMultiplier(current, multiplier);
    // Until a leader is known, Ratis uses a separate pair of election timeouts. A restart of the
    // local Raft member resets them, so the backoff multiplier must be applied again after each
    // restart.
    if (multiplier != appliedMultiplier || !current.equals(scaledDivision)) {
      appliedMultiplier = multiplier;
      scaledDivision = current;
      RatisProperties.setFirstElectionTimeouts(server.getProperties(), settings, multiplier);
    }
  }

  /** Returns the interceptor that records the votes this node grants. */
  VoteRecorder votes() {
    return votes;
  }

  /**
   * Returns whether this node is the leader of the given term and has lost contact with the
   * majority.
   */
  boolean isIsolated(long term) {
    return checkQuorum.isIsolatedIn(term);
  }

  /** Returns the history of leaders, including details of the last election that this node won. */
  public LeaderHistory history() {
    return history;
  }

  /**
   * Returns the peer ID of the candidate that this node voted for in the given term, or empty if no
   * such vote is recorded.
   */
  public Optional<String> votedFor(long term) {
    return votes.votedFor(term);
  }

  /**
   * Returns the {@code System.nanoTime()} at which this node, as leader of the given term, lost
   * contact with the majority, or 0 if it has not.
   */
  public long quorumLostSinceNanos(long term) {
    return checkQuorum.quorumLostSinceNanos(term);
  }

  /**
   * Returns the factor by which election timeouts are currently extended because leadership has
   * been unstable.
   */
  public int timeoutMultiplier() {
    return backoff.multiplier();
  }
}
