package io.quorate.server.raft.ratis;

import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the Raft log bounded by bytes and time, past what is durable in RocksDB anyway. Ratis would
 * purge only after a snapshot, by a number of entries.
 */
public final class LogPurger implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);

  private final RatisGroup replicator;
  private final LocalState state;
  private final LongUnaryOperator purgeableUpTo;
  private final PeriodicTask thread;
  private long purged = -1;

  /**
   * @param purgeableUpTo durable index → the last index that the log need not keep, -1 = keep all
   */
  public LogPurger(
      RatisGroup replicator, LocalState state, Duration interval, LongUnaryOperator purgeableUpTo) {
    this.replicator = replicator;
    this.state = state;
    this.purgeableUpTo = purgeableUpTo;
    this.thread = new PeriodicTask("quorate-log-purger", interval, this::look);
  }

  private void look() {
    RaftServer.Division division = replicator.currentDivision();
    long durable = state.durable().index();
    if (division == null || durable < 0) {
      return;
    }
    // Else a leader that asks from the start again, and whose log is purged, would not be told.
    division.getRaftLog().updateSnapshotIndex(durable);
    long upTo = Math.min(purgeableUpTo.applyAsLong(durable), durable);
    if (upTo > purged && upTo >= division.getRaftLog().getStartIndex()) {
      LOG.info("log: purging up to {} (durable in the state up to {})", upTo, durable);
      // Never answered when the division closes meanwhile.
      division.getRaftLog().purge(upTo).orTimeout(60, TimeUnit.SECONDS).join();
      purged = upTo;
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
