package io.quorate.server.replication.monitor;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Reports this node's applied index to the leader. Runs on the ticker thread.
 *
 * <p>A changed index is reported every {@link #INTERVAL}, and within {@link #REQUESTED_DELAY} while
 * a write on the leader is waiting for it. On a busy node the index changes constantly, and a
 * report costs both sides more than a check does.
 *
 * <p>A message that triggers a new peer connection is lost, so an unchanged index is also resent:
 * every interval while the leader is waiting, and otherwise once per heartbeat interval or when the
 * leader considers this node to be lagging.
 */
public final class ProgressReporter implements BackgroundTask.Work {
  /** How often {@link #run} must be called. */
  public static final Duration INTERVAL = Duration.ofMillis(100);

  /** How soon {@link #reportChange} must follow an entry while {@link #isRequested} holds. */
  public static final Duration REQUESTED_DELAY = Duration.ofMillis(5);

  /** More unapplied entries than a busy follower has between two of its batches. */
  private static final long BACKLOG_ENTRIES = 256;

  private static final long REQUEST_DURATION_NANOS = Duration.ofSeconds(1).toNanos();

  /** The local state that the reports describe. */
  public interface Source {
    TermIndex applied();

    /** Sets the fields of a report other than the node ID and the applied position. */
    void describe(Progress.Builder report);
  }

  private final Consensus replicator;
  private final Source source;
  private final PeerTransport transport;
  private final long heartbeatNanos;
  private final LongSupplier nanoTime;
  private volatile long requestedAt;
  private volatile boolean resendRequested;
  private final LongAdder heartbeats = new LongAdder();
  // The applied log position that was last reported to the leader. Only the ticker thread accesses
  // this field and the next one, so they need not be volatile.
  private TermIndex reported = TermIndex.NONE;
  private long reportedAt;

  /**
   * Creates a reporter.
   *
   * @param heartbeat the interval after which an unchanged applied index is reported again
   */
  public ProgressReporter(
      Consensus replicator,
      Source source,
      PeerTransport transport,
      Duration heartbeat,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.source = source;
    this.transport = transport;
    this.heartbeatNanos = heartbeat.toNanos();
    this.nanoTime = nanoTime;
    this.requestedAt = nanoTime.getAsLong() - REQUEST_DURATION_NANOS;
  }

  /**
   * Records that a write on the leader is waiting for this node to apply it. For the next second,
   * this node reports its applied index more often. Thread-safe.
   */
  public void onProgressRequested() {
    requestedAt = nanoTime.getAsLong();
  }

  /**
   * Schedules another report of this node's applied index, because the leader's view of it may be
   * out of date. Thread-safe.
   */
  public void requestResend() {
    resendRequested = true;
  }

  /**
   * Returns the number of heartbeat reports sent to the leader, which are those that repeat an
   * unchanged applied index. Thread-safe.
   */
  public long heartbeats() {
    return heartbeats.sum();
  }

  /** Returns whether a write on the leader may be waiting for this node's reports. Thread-safe. */
  public boolean isRequested() {
    return nanoTime.getAsLong() - requestedAt < REQUEST_DURATION_NANOS;
  }

  @Override
  public void run() {
    report(isRequested() || resendRequested || nanoTime.getAsLong() - reportedAt >= heartbeatNanos);
  }

  /** Reports the applied index if it has changed since the last report. */
  public void reportChange() {
    report(false);
  }

  private void report(boolean resend) {
    Leadership leadership = replicator.leadership();
    TermIndex position = source.applied();
    boolean alreadyReported = position.equals(reported) && !resend;
    if (leadership.isLeader() || leadership.leader().isEmpty() || alreadyReported) {
      return;
    }
    resendRequested = false;
    if (position.equals(reported)) {
      heartbeats.increment();
    }
    Progress.Builder report =
        Progress.newBuilder()
            .setNodeId(replicator.self())
            .setTerm(position.term())
            .setAppliedIndex(position.index())
            .setBacklogged(replicator.commitIndex() - position.index() > BACKLOG_ENTRIES);
    source.describe(report);
    transport.sendNotification(
        leadership.leader(), PeerFrame.newBuilder().setProgress(report).build());
    reported = position;
    reportedAt = nanoTime.getAsLong();
  }
}
