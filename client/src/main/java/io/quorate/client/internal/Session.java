package io.quorate.client.internal;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.TreeSet;

/*
 * This is the client's side of exactly-once writes. The server retains the result of every
 * sequence number above the acknowledged watermark, which is the highest sequence number up to
 * which all calls have a definite outcome.
 *
 * A call with an UNKNOWN outcome holds the watermark back so that the call can still be resolved.
 * To bound the results retained on the server, the oldest such call is abandoned when there are
 * more than 1,024 of them, or when they hold back more than 4,096 results. An abandoned call can
 * no longer be resolved. Once it is at or below the watermark, it can no longer be applied late
 * either.
 */
/**
 * Assigns the sequence numbers of one session and tracks their outcomes. Confined to the event
 * loop.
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
   * The sequence numbers of calls that have a definite outcome, but cannot be acknowledged to the
   * server yet because an earlier call does not.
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
   * Returns the acknowledgment watermark. Every call with a sequence number at or below it has
   * completed or been abandoned, so the server may discard its result.
   */
  long acknowledged() {
    return watermark;
  }

  /**
   * Returns whether no call is in flight or has an UNKNOWN outcome, so that the session's results
   * are no longer needed.
   */
  boolean isSettled() {
    return watermark == next - 1;
  }

  void end(long sequence) {
    if (!unknown.isEmpty()) {
      unknown.remove(sequence);
    }
    if (sequence == watermark + 1) { // the common case: in order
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
   * Gives up on the calls with an UNKNOWN outcome that keep the server from discarding later
   * results. These calls can then no longer be resolved. Called when the server has reached its
   * limit of retained results for this session.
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
