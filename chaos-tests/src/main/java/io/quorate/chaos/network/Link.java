package io.quorate.chaos.network;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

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

  @GuardedBy("this")
  private State state = State.OPEN;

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

  /** Ends the fault, and starts to deliver the held messages. */
  public void release() {
    List<Runnable> actions;
    synchronized (this) {
      state = State.OPEN;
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

  /** Returns the state. If it is not open, the matching action runs when the link is released. */
  synchronized State admit(Runnable afterHold, Runnable afterDrop) {
    if (state != State.OPEN) onRelease.add(state == State.HOLDING ? afterHold : afterDrop);
    return state;
  }
}
