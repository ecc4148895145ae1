package io.quorate.server.replication.monitor;

import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.ProgressWanted;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.raft.Consensus;
import io.quorate.server.transport.peer.PeerTransport;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Asks the other members to tell their progress as soon as it moves, while a write waits for that.
 * Members do so for a second; they are asked again four times in it, since news may be lost while a
 * link is being dialled. For one thread.
 */
public final class ProgressRequester implements PeriodicTask.Task {
  private static final long AGAIN_NANOS = Duration.ofMillis(250).toNanos();
  private static final LinkFrame WANTED =
      LinkFrame.newBuilder().setProgressWanted(ProgressWanted.getDefaultInstance()).build();

  private final Consensus replicator;
  private final BooleanSupplier isWaiting;
  private final PeerTransport links;
  private final LongSupplier nanoTime;
  private long askedAt;

  /** {@code isWaiting}: whether a write waits until members have applied it. */
  public ProgressRequester(
      Consensus replicator, BooleanSupplier isWaiting, PeerTransport links, LongSupplier nanoTime) {
    this.replicator = replicator;
    this.isWaiting = isWaiting;
    this.links = links;
    this.nanoTime = nanoTime;
    this.askedAt = nanoTime.getAsLong() - AGAIN_NANOS;
  }

  @Override
  public void run() {
    long now = nanoTime.getAsLong();
    if (now - askedAt < AGAIN_NANOS || !isWaiting.getAsBoolean()) {
      return;
    }
    askedAt = now;
    replicator.others().forEach(id -> links.tell(id, WANTED));
  }
}
