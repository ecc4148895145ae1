package io.quorate.server.replication.monitor;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.ProgressRequest;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.peer.PeerTransport;
import io.quorate.server.raft.Consensus;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Asks the other members to report their applied index as soon as it changes, while a write is
 * waiting for them to apply it. A request stays in effect for one second. It is repeated up to four
 * times per second, because messages can be lost while a peer connection is being established.
 * Thread-safe.
 */
public final class ProgressRequester implements BackgroundTask.Work {
  private static final long REQUEST_INTERVAL_NANOS = Duration.ofMillis(250).toNanos();
  private static final PeerFrame REQUEST =
      PeerFrame.newBuilder().setProgressRequest(ProgressRequest.getDefaultInstance()).build();

  private final Consensus replicator;
  private final BooleanSupplier isWaiting;
  private final PeerTransport transport;
  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private long lastRequestNanos;

  /**
   * Creates a requester.
   *
   * @param isWaiting returns whether any write is waiting for members to apply it
   */
  public ProgressRequester(
      Consensus replicator,
      BooleanSupplier isWaiting,
      PeerTransport transport,
      LongSupplier nanoTime) {
    this.replicator = replicator;
    this.isWaiting = isWaiting;
    this.transport = transport;
    this.nanoTime = nanoTime;
    this.lastRequestNanos = nanoTime.getAsLong() - REQUEST_INTERVAL_NANOS;
  }

  @Override
  public void run() {
    if (takeTurn()) {
      replicator.otherMemberIds().forEach(id -> transport.sendNotification(id, REQUEST));
    }
  }

  private synchronized boolean takeTurn() {
    long now = nanoTime.getAsLong();
    if (now - lastRequestNanos < REQUEST_INTERVAL_NANOS || !isWaiting.getAsBoolean()) {
      return false;
    }
    lastRequestNanos = now;
    return true;
  }
}
