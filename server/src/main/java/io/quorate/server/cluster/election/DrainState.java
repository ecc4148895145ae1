package io.quorate.server.cluster.election;

import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.membership.LogMessageDeduplicator;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.raft.Replicator;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a drained node from being the leader until the drain is undone or the process exits.
 * Thread-safe.
 *
 * <p>A drained node still votes and serves reads. It is never chosen as a transfer target, and it
 * transfers leadership away if it is or becomes the leader. If no other voter is eligible, it
 * remains the leader, because that is better than having none.
 */
public final class DrainState implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DrainState.class);
  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How often a leader that an operator has drained retries transferring its leadership. Polling is
   * needed because no event signals that another voter has become eligible. The interval is long
   * because each failed attempt pauses writes.
   */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);

  private final Replicator replicator;
  private final LeadershipTransfer leadershipTransfer;
  private final LogMessageDeduplicator logDeduplicator = new LogMessageDeduplicator();
  private final Duration interval;
  private final BackgroundTask task;
  private volatile boolean draining;

  /**
   * The number of running {@link #begin} calls. During one, the node counts as draining, and the
   * task starts no transfer.
   */
  private final AtomicInteger activeRequests = new AtomicInteger();

  public DrainState(Replicator replicator, LeadershipTransfer leadershipTransfer) {
    this(replicator, leadershipTransfer, RETRY_INTERVAL);
  }

  DrainState(Replicator replicator, LeadershipTransfer leadershipTransfer, Duration interval) {
    this.replicator = replicator;
    this.leadershipTransfer = leadershipTransfer;
    this.interval = interval;
    this.task = new BackgroundTask("quorate-drain", this::yieldIfLeading);
    replicator.onLeadershipChange(() -> {
      if (draining) {
        task.wake();
      }
    });
  }

  public boolean isDraining() {
    return activeRequests.get() > 0 || draining;
  }

  /**
   * Marks this node as draining and, if it is the leader, blocks until leadership has been
   * transferred.
   *
   * @throws RequestException if no other voter could become the leader. If the outcome is {@code
   *     NOT_APPLIED}, nothing has changed. Otherwise the node is draining and retries the transfer
   */
  public void begin(String requestedBy, Deadline deadline) {
    activeRequests.incrementAndGet();
    try {
      if (replicator.leadership().ready()) {
        leadershipTransfer.stepDown("drain", requestedBy, deadline);
      }
      draining = true;
    } catch (RequestException e) {
      // Report the failure only if this node is still the leader. The background retry task may
      // have transferred leadership in the meantime.
      boolean failed = replicator.leadership().isLeader();
      if (failed && e.error().getOutcome() == Outcome.NOT_APPLIED) {
        throw e;
      }
      draining = true;
      if (failed) {
        String message =
            e.error().getMessage() + "; the node keeps trying until the drain is undone";
        throw new RequestException(e.error().toBuilder().setMessage(message).build());
      }
    } finally {
      activeRequests.decrementAndGet();
      if (draining) {
        task.every(interval);
      }
    }
  }

  public void undo() {
    draining = false;
  }

  private void yieldIfLeading() {
    if (!draining || activeRequests.get() > 0 || !replicator.leadership().ready()) {
      logDeduplicator.clear();
      return;
    }
    try {
      leadershipTransfer.stepDown("drain", "", Deadline.after(TRANSFER_TIMEOUT));
    } catch (RequestException e) {
      String reason = e.error().getMessage();
      if (logDeduplicator.shouldLog(replicator.self(), reason)) {
        LOG.warn("this node is draining but is still the leader: {}", reason);
      }
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
