package io.quorate.chaos.network;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.quorate.server.api.Deadline;
import io.quorate.server.rpc.Dialer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the state of two links to a call that a node receives. It is independent of gRPC, of
 * which Ratis has its own copy. While the links are open, every event stays on its own thread.
 * Thread-safe.
 */
final class IncomingCall {
  private final Network.Endpoint receiver;
  private final Object socket;
  private final IntConsumer requestMessages;
  private final Runnable fail;
  private final EventQueue requests = new EventQueue();
  private final EventQueue replies = new EventQueue();

  /** The name of the calling node, or null for a client. */
  private volatile @Nullable String sender;

  private volatile Connection connection = Connection.PEER;
  private volatile boolean broken;

  @GuardedBy("this")
  private boolean closed;

  /** The number of messages that were read before the node requested them. */
  @GuardedBy("this")
  private int readAhead;

  /**
   * Creates the state of a call.
   *
   * @param socket identifies the TCP connection, which other calls may share
   * @param requestMessages asks the transport for more messages
   * @param fail closes the call with an error
   */
  IncomingCall(
      Network.Endpoint receiver, Object socket, IntConsumer requestMessages, Runnable fail) {
    this.socket = socket;
    this.receiver = receiver;
    this.requestMessages = requestMessages;
    this.fail = fail;
  }

  void setSender(@Nullable String name, Connection kind) {
    connection = kind;
    sender = name;
  }

  /** Returns whether a message was lost, so that the node must see the call as canceled. */
  boolean isBroken() {
    return broken;
  }

  void onMessage(Object message, Runnable deliver) {
    if (!receive(() -> sizeBytes(message), deliver)) {
      // The transport would discard unread messages when the sender cancels the call.
      synchronized (this) {
        readAhead++;
      }
      requestMessages.accept(1);
    }
  }

  void onHalfClose(Runnable deliver) {
    var _ = receive(() -> 0, deliver);
  }

  /** Passes on a message or the end of the requests. Returns whether it was delivered at once. */
  private boolean receive(IntSupplier sizeBytes, Runnable deliver) {
    var from = sender;
    if (from != null && receiver.isDisconnected(from)) broken = true;
    return requests.send(
        from == null ? null : receiver.linkFrom(from),
        sizeBytes,
        () -> {
          if (!receiver.isDisconnected()) receiver.context.execute(deliver);
        });
  }

  /** Passes on an event of the local transport, which no link affects, after any held messages. */
  void onEvent(Runnable deliver) {
    requests.add(() -> receiver.context.execute(deliver));
  }

  void request(int count) {
    int missing;
    synchronized (this) {
      missing = Math.max(0, count - readAhead);
      readAhead -= count - missing;
    }
    if (missing > 0) requestMessages.accept(missing);
  }

  void sendHeaders(Runnable send) {
    reply(() -> 0, send);
  }

  void sendMessage(Object message, Runnable send) {
    reply(() -> sizeBytes(message), send);
  }

  private static int sizeBytes(Object message) {
    return switch (message) {
      case MessageLite proto -> proto.getSerializedSize();
      case org.apache.ratis.thirdparty.com.google.protobuf.MessageLite proto ->
          proto.getSerializedSize();
      default -> Integer.MAX_VALUE; // A chunk of a snapshot.
    };
  }

  private void reply(IntSupplier sizeBytes, Runnable send) {
    sendReply(
        sizeBytes,
        () -> {
          // A held reply can outlive its connection, and gRPC would never release its buffer.
          if (!receiver.isDisconnected()) write(send, false);
        });
  }

  void close(Runnable send) {
    sendReply(() -> 0, () -> write(send, true));
  }

  private void sendReply(IntSupplier sizeBytes, Runnable write) {
    var to = sender;
    var _ = replies.send(to == null ? null : receiver.linkTo(to), sizeBytes, write);
  }

  private boolean isBlocked() {
    var from = sender;
    return from != null && receiver.linkFrom(from).blocks(connection);
  }

  private synchronized void write(Runnable send, boolean isLast) {
    if (!closed) {
      closed = isLast;
      try {
        send.run();
      } catch (RejectedExecutionException e) {
        // The node has stopped, and has closed its connections.
      }
    }
  }

  private void abort() {
    broken = true;
    write(fail, true);
  }

  /** The events of one direction, in order. */
  private final class EventQueue {
    @GuardedBy("this")
    private final Queue<Runnable> held = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean delayed;

    @GuardedBy("this")
    private boolean draining;

    boolean send(@Nullable Link link, IntSupplier sizeBytes, Runnable event) {
      if (broken || receiver.isDisconnected()) return false;
      synchronized (this) {
        var state =
            link == null
                ? Link.State.OPEN
                : link.admit(
                    isBlocked() || link.stalls(socket, sizeBytes),
                    this::startDraining,
                    IncomingCall.this::abort);
        if (state == Link.State.DROPPING) {
          broken = true;
          CompletableFuture.delayedExecutor(Dialer.USER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
              .execute(IncomingCall.this::abort);
          return false;
        }
        if (link != null && state == Link.State.OPEN && link.latency().isPositive()) {
          var due = Deadline.after(link.latency());
          held.add(() -> Uninterruptibles.sleepUninterruptibly(due.remaining()));
          delayed = true;
          startDraining();
        }
        delayed |= state == Link.State.HOLDING;
        if (delayed) return !held.add(event);
      }
      event.run();
      return true;
    }

    void add(Runnable event) {
      synchronized (this) {
        if (delayed) {
          held.add(event);
          return;
        }
      }
      event.run();
    }

    private synchronized void startDraining() {
      if (!draining) {
        draining = true;
        Thread.ofPlatform().daemon().name("held-messages").start(this::drain);
      }
    }

    private void drain() {
      for (var event = next(); event != null; event = next()) {
        try {
          event.run();
        } catch (RuntimeException e) {
          abort(); // gRPC also fails a call whose handler throws.
        }
      }
    }

    private synchronized @Nullable Runnable next() {
      var event = held.poll();
      if (event == null) {
        delayed = false;
        draining = false;
      }
      return event;
    }
  }
}
