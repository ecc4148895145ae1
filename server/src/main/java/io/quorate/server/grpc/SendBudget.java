package io.quorate.server.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Limits the responses that the streams of one connection have passed to gRPC, but that the client
 * has not accepted yet. gRPC limits only each stream, and a connection can have thousands. Streams
 * that find the budget exhausted take turns. Thread-safe.
 */
final class SendBudget {
  private final long limitBytes;

  @GuardedBy("this")
  private final SequencedSet<CoalescingSerialTask> waiting = new LinkedHashSet<>();

  @GuardedBy("this")
  private long bytes;

  SendBudget(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Returns whether a stream may send a full page. If not, {@link #wakeNext} signals it later. */
  synchronized boolean admit(CoalescingSerialTask stream) {
    if (bytes < limitBytes && (waiting.isEmpty() || waiting.getFirst().equals(stream))) {
      waiting.remove(stream);
      return true;
    }
    waiting.add(stream);
    return false;
  }

  /** Removes a stream that no longer wants to send from the queue. */
  synchronized void withdraw(CoalescingSerialTask stream) {
    waiting.remove(stream);
  }

  synchronized void add(long delta) {
    bytes += delta;
  }

  /** Signals the first waiting stream if it may send. Each stream calls this after its turn. */
  void wakeNext() {
    CoalescingSerialTask next;
    synchronized (this) {
      if (bytes >= limitBytes || waiting.isEmpty()) {
        return;
      }
      next = waiting.getFirst();
    }
    next.signal();
  }
}
