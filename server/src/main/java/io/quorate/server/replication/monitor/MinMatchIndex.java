package io.quorate.server.replication.monitor;

import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.transport.peer.PeerTransport;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Up to where every member has the log. The leader knows it and tells the others, since each of
 * them may lead next and then serve a member that was away: see design 005.
 */
public final class MinMatchIndex implements PeriodicTask.Task {
  private static final long AGAIN_NANOS = Duration.ofSeconds(2).toNanos();

  private final Consensus replicator;
  private final LongSupplier matchIndex;
  private final PeerTransport links;
  private final LongSupplier nanoTime;
  private long toldAt; // only touched by the ticker
  private volatile long index = -1;

  /**
   * @param matchIndex up to where every other member has the log, as the leader knows it
   */
  public MinMatchIndex(
      Consensus replicator, LongSupplier matchIndex, PeerTransport links, LongSupplier nanoTime) {
    this.replicator = replicator;
    this.matchIndex = matchIndex;
    this.links = links;
    this.nanoTime = nanoTime;
    this.toldAt = nanoTime.getAsLong() - AGAIN_NANOS;
  }

  /** Every other member has all entries up to this one, synced to disk; -1 = not known. */
  public long index() {
    return index;
  }

  /** The leader's word. Any thread. */
  public void told(long common) {
    index = common;
  }

  @Override
  public void run() {
    long now = nanoTime.getAsLong();
    if (now - toldAt < AGAIN_NANOS || !replicator.leadership().leads()) {
      return;
    }
    toldAt = now;
    long common = matchIndex.getAsLong();
    index = common;
    LinkFrame news =
        LinkFrame.newBuilder()
            .setCommonLog(io.quorate.proto.internal.v1.CommonLog.newBuilder().setMatchIndex(common))
            .build();
    replicator.others().forEach(id -> links.tell(id, news));
  }
}
