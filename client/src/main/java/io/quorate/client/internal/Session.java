package io.quorate.client.internal;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.TreeSet;

/*
 * This class implements the client side of exactly-once writes. Each write has a sequence number,
 * and the server stores its result to deduplicate retries. The client reports a watermark: the
 * highest sequence number up to which all writes have a definite outcome. The server discards the
 * results at or below the watermark.
 *
 * A write with an UNKNOWN outcome holds the watermark back, so that the application can still ask
 * the server whether the write was applied. To limit the stored results, the client gives up on
 * the oldest such write when there are more than 1,024 of them, or when they hold back more than
 * 4,096 results. The outcome of that write can then no longer be queried. Once the watermark has
 * passed the write, the server also rejects any delayed copy of it.
 */
/**
 * Assigns sequence numbers to the writes of one client session, and tracks the outcomes of those
 * writes. Confined to the event loop.
 */
final class Session {
  static final int MAX_UNKNOWN = 1_024;
  static final int MAX_RETAINED = 4_096;

  private final long id;
  private final long ttlNanos;
  private long lastUsedNanos;
  private long next = 1;
  private long watermark;

  /**
   * The sequence numbers of writes that completed out of order. The client cannot tell the server
   * to discard their results until all earlier writes also have a definite outcome.
   */
  private final TreeSet<Long> completed = new TreeSet<>();

  /** The sequence numbers whose calls ended with an UNKNOWN outcome, oldest first. */
  private final Set<Long> unknown = new LinkedHashSet<>();

  Session(long id, long ttlNanos, long now) {
    this.id = id;
    this.ttlNanos = ttlNanos;
    lastUsedNanos = now;
  }

  long id() {
    return id;
  }

  /**
   * Returns whether the session has been idle for half of its TTL. Opening a new session is then
   * safer than risking that this one has expired.
   */
  boolean isStale(long now) {
    return ttlNanos > 0 && now - lastUsedNanos > ttlNanos / 2;
  }

  long begin(long now) {
    lastUsedNanos = now;
    return next++;
  }

  /**
   * Returns the sequence number up to which the client no longer needs the results of its writes.
   * The server, which stores results to deduplicate retries, may discard those up to this number.
   */
  long acknowledged() {
    return watermark;
  }

  /**
   * Returns whether every write in this session has a definite outcome, so that the client no
   * longer needs the results stored on the server.
   */
  boolean isSettled() {
    return watermark == next - 1;
  }

  void end(long sequence) {
    if (!unknown.isEmpty()) {
      unknown.remove(sequence);
    }
    // Writes usually complete in order, in which case the watermark can advance directly.
    if (sequence == watermark + 1) {
      watermark = sequence;
      advance();
    } else if (sequence > watermark) {
      completed.add(sequence);
      advance();
      enforceLimits();
    }
  }

  void endUnknown(long sequence) {
    unknown.add(sequence);
    enforceLimits();
  }

  /**
   * Stops tracking the writes with an UNKNOWN outcome that prevent the server from discarding the
   * stored results of later writes. The application can then no longer query the outcome of those
   * writes. Called when the server has reached its limit of stored results for this session.
   */
  void abandonBlockingUnknowns() {
    while (unknown.remove(watermark + 1)) {
      watermark++;
      advance();
    }
  }

  private void enforceLimits() {
    while (unknown.size() > MAX_UNKNOWN
        || (completed.size() > MAX_RETAINED && !unknown.isEmpty())) {
      Iterator<Long> oldest = unknown.iterator();
      completed.add(oldest.next());
      oldest.remove();
      advance();
    }
  }

  private void advance() {
    while (!completed.isEmpty() && completed.first() == watermark + 1) {
      completed.pollFirst();
      watermark++;
    }
  }
}
