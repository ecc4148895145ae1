package io.quorate.server.node.group;

import io.quorate.server.cluster.election.ElectionSignals;
import io.quorate.server.cluster.stall.Stall;
import io.quorate.server.cluster.stall.StallDiagnosis;
import io.quorate.server.raft.LeaderHistory;
import io.quorate.server.raft.LeaderHistory.Change;
import io.quorate.server.raft.LeaderHistory.Led;
import io.quorate.server.raft.ratis.RatisGroup;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What consensus saw of the leaders, and what this node measured of itself, for the record of
 * elections.
 *
 * @param before how long before it was seen not to lead the cause of that may have ended
 */
record LocalElectionSignals(RatisGroup replicator, StallDiagnosis ailments, Duration before)
    implements ElectionSignals {
  private LeaderHistory history() {
    return replicator.elections().history();
  }

  @Override
  public Change won() {
    return history().last();
  }

  @Override
  public Led before(long term) {
    return history().before(term);
  }

  @Override
  public List<Led> between(long after, long before) {
    return history().between(after, before);
  }

  @Override
  public void told(Led led) {
    history().told(led);
  }

  /** Of a term that it led before it was elected again nothing but that is known: it ended then. */
  @Override
  public Optional<Stall> ailment(long term) {
    return ailments.between(
        history().ailingFromNanos(term, before),
        System.nanoTime(),
        replicator.elections().silentSinceNanos(term));
  }

  @Override
  public long unknownEntries() {
    return replicator.unknownEntries();
  }
}
