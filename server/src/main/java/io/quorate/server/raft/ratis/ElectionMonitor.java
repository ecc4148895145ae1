package io.quorate.server.raft.ratis;

import io.quorate.server.raft.LeaderHistory;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.ratis.workaround.ElectionTimeouts;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/** What this node sees of leaders and elections, and how long it waits for them. */
public final class ElectionMonitor {
  private final RatisGroup group;
  private final RaftServer server;
  private final RaftSettings settings;
  private final LeaderHistory history;
  private final CheckQuorum isolation;
  private final VoteRecorder votes = new VoteRecorder();
  private final ElectionBackoff patience = new ElectionBackoff();

  // Only touched by the ticker.
  private int stretched = 1;
  private RaftServer.@Nullable Division stretchedOne;

  /**
   * @param changed called when this leader has lost touch with the majority, or is in touch again
   */
  ElectionMonitor(RatisGroup group, RaftServer server, RaftSettings settings, Runnable changed) {
    this.group = group;
    this.server = server;
    this.settings = settings;
    this.history =
        new LeaderHistory(
            group,
            group::sinceLeaderHeard,
            () -> Math.max(0, group.log().lastIndex() - group.commitIndex()),
            System::nanoTime);
    this.isolation =
        new CheckQuorum(
            group, () -> settings.electionTimeoutMean().multipliedBy(patience.unrest()), changed);
  }

  /** Called every few milliseconds, always by the same thread. */
  void look() {
    RaftServer.Division current = group.currentDivision();
    long nowNanos = System.nanoTime();
    if (current != null) {
      Leadership now = group.leadership();
      stretch(
          current,
          patience.look(
              now.term(),
              group.commitIndex(),
              !now.leader().isEmpty(),
              !now.leads() && (group.log().replays() || !group.keepsData()),
              nowNanos));
    }
    history.look();
    isolation.look(nowNanos);
  }

  private void stretch(RaftServer.Division current, int times) {
    ElectionTimeouts.stretch(current, times);
    // Until the first leader is known Ratis takes other ones, which each start sets anew.
    if (times != stretched || !current.equals(stretchedOne)) {
      stretched = times;
      stretchedOne = current;
      RatisProperties.firstElection(server.getProperties(), settings, times);
    }
  }

  /** Sees the votes that are asked for. */
  VoteRecorder votes() {
    return votes;
  }

  /** Whether this node leads this term without a majority. */
  boolean isIsolated(long term) {
    return isolation.in(term);
  }

  /** Who led when, and what this node saw of the last election that it won. */
  public LeaderHistory history() {
    return history;
  }

  /** Whom this node gave its vote in that term, peer id; empty = nobody that it remembers. */
  public Optional<String> votedFor(long term) {
    return votes.votedFor(term);
  }

  /** Since when the leader of this term, this node, has heard of no majority; 0 = it has. */
  public long silentSinceNanos(long term) {
    return isolation.silentSinceNanos(term);
  }

  /** How many times longer than configured election time-outs are, for want of a lasting leader. */
  public int unrest() {
    return patience.unrest();
  }
}
