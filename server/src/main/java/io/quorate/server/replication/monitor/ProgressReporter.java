package io.quorate.server.replication.monitor;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.DigestAt;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.raft.Leadership;
import io.quorate.server.transport.peer.PeerTransport;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tells the leader how far this node has applied, when that has moved: at every look while the
 * leader wants to know it, since a write waits for it, and else at every tenth. On a busy node it
 * moves all the time, and telling it costs both ends more than looking. Who waits is told at every
 * tenth look again, and who does not with each heartbeat or once it doubts: news that opens a link
 * is lost.
 */
public final class ProgressReporter implements PeriodicTask.Task {
  private static final int SELDOM = 10;
  private static final long WANTED_NANOS = Duration.ofSeconds(1).toNanos();

  private final Consensus replicator;
  private final Supplier<TermIndex> applied;
  private final Supplier<TermIndex> durable;
  private final LongSupplier operations;
  private final BooleanSupplier syncing;
  private final Supplier<Optional<DigestAt>> mark;
  private final PeerTransport links;
  private final long heartbeatNanos;
  private final LongSupplier nanoTime;
  private volatile long wantedAt;
  private volatile boolean doubted;
  private final LongAdder heartbeats = new LongAdder();
  private TermIndex reported = TermIndex.NONE; // this and below only touched by the ticker
  private long reportedAt;
  private int looks;

  /**
   * @param mark the last digest that all members write down at the same entry
   * @param heartbeat after which the leader is told again though nothing has moved
   */
  public ProgressReporter(
      Consensus replicator,
      Supplier<TermIndex> applied,
      Supplier<TermIndex> durable,
      LongSupplier operations,
      BooleanSupplier syncing,
      Supplier<Optional<DigestAt>> mark,
      PeerTransport links,
      Duration heartbeat,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.applied = applied;
    this.durable = durable;
    this.operations = operations;
    this.syncing = syncing;
    this.mark = mark;
    this.links = links;
    this.heartbeatNanos = heartbeat.toNanos();
    this.nanoTime = nanoTime;
    this.wantedAt = nanoTime.getAsLong() - WANTED_NANOS;
  }

  /** The leader waits for it. Any thread. */
  public void wanted() {
    wantedAt = nanoTime.getAsLong();
  }

  /** The leader takes this node for further behind than it may be. Any thread. */
  public void doubted() {
    doubted = true;
  }

  /** How often the leader was told though nothing had moved. Any thread. */
  public long heartbeats() {
    return heartbeats.sum();
  }

  @Override
  public void run() {
    looks++;
    boolean tenth = looks % SELDOM == 0;
    long nanos = nanoTime.getAsLong();
    boolean wanted = nanos - wantedAt < WANTED_NANOS;
    if (!tenth && !wanted) {
      return;
    }
    Leadership leadership = replicator.leadership();
    TermIndex now = applied.get();
    boolean again = tenth && (wanted || doubted || nanos - reportedAt >= heartbeatNanos);
    boolean isKnown = now.equals(reported) && !again;
    if (leadership.leads() || leadership.leader().isEmpty() || isKnown) {
      return;
    }
    doubted = false;
    if (now.equals(reported)) {
      heartbeats.increment();
    }
    Progress.Builder news =
        Progress.newBuilder()
            .setNodeId(replicator.self())
            .setTerm(now.term())
            .setAppliedIndex(now.index())
            .setDurableIndex(Math.max(0, durable.get().index()))
            .setOperations(operations.getAsLong())
            .setSyncing(syncing.getAsBoolean());
    mark.get().ifPresent(news::setMark);
    links.tell(leadership.leader(), LinkFrame.newBuilder().setProgress(news).build());
    reported = now;
    reportedAt = nanos;
  }
}
