package io.quorate.chaos.network;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.server.api.Deadline;
import io.quorate.server.rpc.Dialer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * The messages that one node sends to another, on the Raft and the gRPC port. These are its
 * requests, and its replies to the other node's requests. Thread-safe.
 */
public final class Link {
  enum State {
    OPEN,
    HOLDING,
    DROPPING
  }

  /** The size of the largest message that fits into one packet. */
  private static final int PACKET_BYTES = 1400;

  @GuardedBy("this")
  private State state = State.OPEN;

  @GuardedBy("this")
  private final Set<Connection> blocked = EnumSet.noneOf(Connection.class);

  @GuardedBy("this")
  private Duration latency = Duration.ZERO;

  @GuardedBy("this")
  private boolean dropsLargePackets;

  /** The TCP connections that have lost a large packet, and when their sender closes them. */
  @GuardedBy("this")
  private final Map<Object, Deadline> stalled = new HashMap<>();

  @GuardedBy("this")
  private final List<Runnable> onRelease = new ArrayList<>();

  @GuardedBy("this")
  private final Map<String, Runnable> lastRequests = new LinkedHashMap<>();

  Link() {}

  /**
   * Discards messages until {@link #release}. As with TCP, a call that has lost a message delivers
   * no later one, and eventually fails.
   */
  public synchronized void drop() {
    state = State.DROPPING;
  }

  /** Delays messages until {@link #release}. Those of one call stay in order. */
  public synchronized void hold() {
    state = State.HOLDING;
  }

  /** Delays each message by a fixed time, until {@link #release}. */
  public synchronized void delay(Duration time) {
    latency = time;
  }

  /**
   * Until {@link #release}, silently discards everything on the connections of one kind that this
   * link's sender opens, as a firewall does. This includes the replies, but not the connections
   * that the other node opens.
   */
  public synchronized void block(Connection connection) {
    blocked.add(connection);
  }

  /**
   * Discards large packets until {@link #release}, as a wrong MTU does. A TCP connection delivers
   * nothing after its first large message, until {@code TCP_USER_TIMEOUT} would replace it with a
   * new one. Connections with only small messages work.
   */
  public synchronized void dropLargePackets() {
    dropsLargePackets = true;
  }

  /** Ends the faults, and starts to deliver the held messages. */
  public void release() {
    List<Runnable> actions;
    synchronized (this) {
      state = State.OPEN;
      latency = Duration.ZERO;
      blocked.clear();
      dropsLargePackets = false;
      stalled.clear();
      actions = List.copyOf(onRelease);
      onRelease.clear();
    }
    actions.forEach(Runnable::run);
  }

  /**
   * Sends the last Raft request of each kind again, however old it is, and ignores the replies. Has
   * no effect in a cluster that requires TLS.
   */
  public void repeat() {
    List<Runnable> requests;
    synchronized (this) {
      requests = List.copyOf(lastRequests.values());
    }
    requests.forEach(Runnable::run);
  }

  synchronized void remember(String kind, Runnable resend) {
    lastRequests.put(kind, resend);
  }

  synchronized Duration latency() {
    return latency;
  }

  synchronized boolean blocks(Connection connection) {
    return blocked.contains(connection);
  }

  /** Returns whether a message is lost because it, or one before it on its socket, is too large. */
  synchronized boolean stalls(Object socket, IntSupplier sizeBytes) {
    if (!dropsLargePackets) return false;
    stalled.values().removeIf(Deadline::isPast);
    if (sizeBytes.getAsInt() > PACKET_BYTES) {
      stalled.putIfAbsent(socket, Deadline.after(Duration.ofMillis(Dialer.USER_TIMEOUT_MS)));
    }
    return stalled.containsKey(socket);
  }

  /**
   * Returns the state for a message. If it is not open, the matching action runs when the link is
   * released.
   *
   * @param lost whether a fault of its connection discards the message
   */
  synchronized State admit(boolean lost, Runnable afterHold, Runnable afterDrop) {
    var result = lost ? State.DROPPING : state;
    if (result != State.OPEN) onRelease.add(result == State.HOLDING ? afterHold : afterDrop);
    return result;
  }
}
