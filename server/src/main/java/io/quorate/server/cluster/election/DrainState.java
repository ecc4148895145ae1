package io.quorate.server.cluster.election;

import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.membership.LogDeduplicator;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's wish not to lead, until it is undone or the process ends. It goes on voting and
 * serving reads, gives leadership away if it has or wins it, and is not chosen for it. A cluster
 * that has nobody else keeps it as leader: that beats having none.
 */
public final class DrainState implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DrainState.class);
  private static final Duration LIMIT = Duration.ofSeconds(10);

  /** Nobody tells when another voter can take over at last; an attempt that fails costs writes. */
  private static final Duration LOOK = Duration.ofSeconds(30);

  private final Replicator replicator;
  private final LeadershipTransfer handover;
  private final LogDeduplicator said = new LogDeduplicator();
  private final PeriodicTask thread;
  private volatile boolean draining;

  public DrainState(Replicator replicator, LeadershipTransfer handover) {
    this(replicator, handover, LOOK);
  }

  DrainState(Replicator replicator, LeadershipTransfer handover, Duration interval) {
    this.replicator = replicator;
    this.handover = handover;
    this.thread = new PeriodicTask("quorate-drain", interval, this::yieldIfLeading);
    replicator.onLeadershipChange(thread::wake);
  }

  public boolean isDraining() {
    return draining;
  }

  /**
   * Blocks until leadership is handed over. @throws RequestException when nobody could take it; the
   * wish stays.
   */
  public void begin(String by, Deadline deadline) {
    draining = true;
    if (!replicator.leadership().ready()) {
      return;
    }
    try {
      handover.stepDown("drain", by, deadline);
    } catch (RequestException e) {
      // Our thread may have handed it over meanwhile.
      if (replicator.leadership().leads()) {
        throw e;
      }
    }
  }

  public void end() {
    draining = false;
  }

  private void yieldIfLeading() {
    if (!draining || !replicator.leadership().ready()) {
      said.clear();
      return;
    }
    try {
      handover.stepDown("drain", "", Deadline.after(LIMIT));
    } catch (RequestException e) {
      String why = e.error().getMessage();
      if (said.isNews(replicator.self(), why)) {
        LOG.warn("This node drains and leads nevertheless: {}", why);
      }
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
