package io.quorate.server.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.FairLimit;
import io.quorate.server.concurrent.CoalescingSerialTask;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Limits the responses that the streams of one connection have passed to gRPC, but that the client
 * has not accepted yet. gRPC limits only each stream, and a connection can have thousands. Streams
 * that find the budget exhausted take turns. The connections of a process share a {@link
 * FairLimit}, but each may always have one response outstanding. Thread-safe.
 */
final class SendBudget {
  private final ClientKey connection;

  /** The limit that all connections share. Access requires its monitor. */
  private final FairLimit node;

  @GuardedBy("this")
  private final SequencedSet<CoalescingSerialTask> waiting = new LinkedHashSet<>();

  @GuardedBy("this")
  private long bytes;

  SendBudget(ClientKey connection, FairLimit node) {
    this.connection = connection;
    this.node = node;
  }

  private synchronized boolean hasRoom() {
    if (bytes == 0) {
      return true;
    }
    synchronized (node) {
      return node.hasRoom(connection, 1);
    }
  }

  /** Returns whether a stream may send a full page. If not, {@link #wakeNext} signals it later. */
  synchronized boolean admit(CoalescingSerialTask stream) {
    if (hasRoom() && (waiting.isEmpty() || waiting.getFirst().equals(stream))) {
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
    if (delta != 0) {
      bytes += delta;
      synchronized (node) {
        node.add(connection, delta);
      }
    }
  }

  /** Signals the first waiting stream if it may send. Each stream calls this after its turn. */
  void wakeNext() {
    CoalescingSerialTask next;
    synchronized (this) {
      if (!hasRoom() || waiting.isEmpty()) {
        return;
      }
      next = waiting.getFirst();
    }
    next.signal();
  }
}
