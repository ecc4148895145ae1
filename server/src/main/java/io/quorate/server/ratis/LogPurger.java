package io.quorate.server.ratis;

import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges the Raft log on a background thread to keep it within its size and age limits. Only
 * entries that are already durable in RocksDB are purged. Ratis itself would purge only after a
 * snapshot, and only by entry count.
 */
public final class LogPurger implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);

  private final RatisGroup replicator;
  private final LocalState state;
  private final LongUnaryOperator purgeableUpTo;
  private final BackgroundTask task;
  private long purged = -1;

  /**
   * Creates the purger and starts its thread.
   *
   * @param purgeableUpTo a function from the durable index to the last index that may be purged; a
   *     result of -1 keeps the whole log
   */
  public LogPurger(
      RatisGroup replicator, LocalState state, Duration interval, LongUnaryOperator purgeableUpTo) {
    this.replicator = replicator;
    this.state = state;
    this.purgeableUpTo = purgeableUpTo;
    this.task = new BackgroundTask("quorate-log-purger", this::poll).every(interval);
  }

  private void poll() {
    RaftServer.Division division = replicator.division().current();
    long durable = state.durable().index();
    if (division == null || durable < 0) {
      return;
    }
    // Report the durably applied index to Ratis as its snapshot index. A follower includes that
    // index in its replies, so that a leader that has purged its own log can tell how much data
    // the follower already has.
    division.getRaftLog().updateSnapshotIndex(durable);
    long upTo = Math.min(purgeableUpTo.applyAsLong(durable), durable);
    if (upTo > purged && upTo >= division.getRaftLog().getStartIndex()) {
      LOG.info("purging the Raft log up to index {} (durable index is {})", upTo, durable);
      // Use a timeout, because the future never completes if the local Raft member closes during
      // the purge.
      division.getRaftLog().purge(upTo).orTimeout(60, TimeUnit.SECONDS).join();
      purged = upTo;
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
