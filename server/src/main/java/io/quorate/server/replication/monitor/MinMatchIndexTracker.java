package io.quorate.server.replication.monitor;

import io.quorate.proto.internal.v1.MinMatchIndex;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Consensus;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks the highest log index that every member has stored. The leader computes the index and
 * sends it to the followers, because any of them may become the next leader and have to serve a
 * member that was down (docs/development/design/storage.md).
 */
public final class MinMatchIndexTracker implements BackgroundTask.Work {
  /** How often {@link #run} must be called. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  private final Consensus replicator;
  private final LongSupplier matchIndex;
  private final Supplier<OptionalLong> shippedIndex;
  private final PeerTransport transport;

  private volatile long index = -1;

  /**
   * Creates an instance.
   *
   * @param matchIndex supplies, on the leader, the lowest match index among the other members
   * @param shippedIndex supplies the last index that all mirrors and the archive have, which is
   *     sent along
   */
  public MinMatchIndexTracker(
      Consensus replicator,
      LongSupplier matchIndex,
      Supplier<OptionalLong> shippedIndex,
      PeerTransport transport) {
    this.replicator = replicator;
    this.matchIndex = matchIndex;
    this.shippedIndex = shippedIndex;
    this.transport = transport;
  }

  /**
   * Returns the index up to which every other member has synced the log to disk, or -1 if it is
   * unknown.
   */
  public long index() {
    return index;
  }

  /** Records the lowest match index among the members, as sent by the leader. Thread-safe. */
  public void onLeaderUpdate(long minIndex) {
    index = minIndex;
  }

  @Override
  public void run() {
    if (!replicator.leadership().isLeader()) {
      return;
    }

    long minIndex = matchIndex.getAsLong();
    index = minIndex;
    var update = MinMatchIndex.newBuilder().setMatchIndex(minIndex);
    shippedIndex.get().ifPresent(update::setShippedIndex);
    PeerFrame frame = PeerFrame.newBuilder().setMinMatchIndex(update).build();
    replicator.otherMemberIds().forEach(id -> transport.sendNotification(id, frame));
  }
}
