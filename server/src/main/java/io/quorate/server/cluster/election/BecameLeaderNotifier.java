package io.quorate.server.cluster.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import java.util.function.LongConsumer;

/**
 * Invokes a callback once for each term in which this node is the leader, as soon as the node is
 * ready to serve. Thread-safe.
 */
final class BecameLeaderNotifier {
  private final Consensus consensus;
  private final LongConsumer callback;

  @GuardedBy("this")
  private long lastTerm;

  /**
   * Creates a notifier that invokes the callback whenever this node becomes the leader. It does
   * nothing until it is started.
   *
   * @param callback the callback, which receives the term; must not block
   */
  BecameLeaderNotifier(Consensus consensus, LongConsumer callback) {
    this.consensus = consensus;
    this.callback = callback;
  }

  void start() {
    consensus.onLeadershipChange(this::check);
    check();
  }

  private void check() {
    Leadership leadership = consensus.leadership();
    if (leadership.ready() && isNew(leadership.term())) {
      callback.accept(leadership.term());
    }
  }

  private synchronized boolean isNew(long term) {
    boolean isNew = term > lastTerm;
    lastTerm = Math.max(lastTerm, term);
    return isNew;
  }
}
