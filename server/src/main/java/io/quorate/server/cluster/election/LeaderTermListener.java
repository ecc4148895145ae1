package io.quorate.server.cluster.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import java.util.function.LongConsumer;

/** Tells once of each term in which this node leads, when it is ready to. */
final class LeaderTermListener {
  private final Consensus consensus;
  private final LongConsumer begun;

  @GuardedBy("this")
  private long last;

  /**
   * @param begun is given the term; must not block
   */
  LeaderTermListener(Consensus consensus, LongConsumer begun) {
    this.consensus = consensus;
    this.begun = begun;
  }

  void start() {
    consensus.onLeadershipChange(this::check);
    check();
  }

  private void check() {
    Leadership leadership = consensus.leadership();
    if (leadership.ready() && isNew(leadership.term())) {
      begun.accept(leadership.term());
    }
  }

  private synchronized boolean isNew(long term) {
    boolean isNew = term > last;
    last = Math.max(last, term);
    return isNew;
  }
}
