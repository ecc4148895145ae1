package io.quorate.server.ratis;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Spaces out the small appends to a follower that is far behind in applying entries, as after a
 * restart. A request for each new entry would take more of its CPU time than the backlog does.
 * Thread-safe.
 */
final class AppendPacer {
  static final long INTERVAL_MS = 50;

  /** The interval while the next entry lacks its quorum, which may need this follower. */
  static final long UNCOMMITTED_INTERVAL_MS = 10;

  /** The size from which larger batches would save nothing. */
  static final int SMALL_REQUEST_BYTES = 256 << 10;

  private final BooleanSupplier backlogged;
  private final LongSupplier nanoTime;
  private volatile long sentNanos;
  private volatile boolean sentSmallRequest;

  AppendPacer(BooleanSupplier backlogged, LongSupplier nanoTime) {
    this.backlogged = backlogged;
    this.nanoTime = nanoTime;
  }

  /** Records a request with entries. */
  void onSent(int bytes) {
    sentNanos = nanoTime.getAsLong();
    sentSmallRequest = bytes < SMALL_REQUEST_BYTES;
  }

  /** Returns how long the next entries must wait, or 0 if they may be sent now. */
  long remainingMs(BooleanSupplier nextIsCommitted) {
    if (!backlogged.getAsBoolean() || !sentSmallRequest) {
      return 0;
    }
    long intervalMs = nextIsCommitted.getAsBoolean() ? INTERVAL_MS : UNCOMMITTED_INTERVAL_MS;
    return Math.max(0, intervalMs - (nanoTime.getAsLong() - sentNanos) / 1_000_000);
  }
}
