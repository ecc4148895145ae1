package io.quorate.client.internal;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One call of the user's, possibly made of several requests: its deadline, and the way to give it
 * up. For all threads.
 */
final class CallScope {
  private final long timeout;
  private volatile long deadline;
  private volatile boolean cancelled;
  private volatile @Nullable Call current;
  private final AtomicLong attempts = new AtomicLong();

  CallScope(long timeoutNanos) {
    timeout = timeoutNanos;
    deadline = System.nanoTime() + timeoutNanos;
  }

  /** What the user allowed for all of it, in nanoseconds. */
  long timeout() {
    return timeout;
  }

  /** On the scale of {@link System#nanoTime}. */
  long deadline() {
    return deadline;
  }

  /**
   * Restarts the timeout between the chunks of a delete, so that it finishes however large it is.
   */
  void restartTimeout() {
    deadline = System.nanoTime() + timeout;
  }

  void enter(Call call) {
    current = call;
  }

  /** All is done: whoever keeps the scope need not keep the call's answer with it. */
  void leave() {
    current = null;
  }

  @Nullable Call current() {
    return current;
  }

  /** A request of it was handed to a link, for the first time or again. */
  void attempted() {
    attempts.incrementAndGet();
  }

  /** How often its requests were handed to links so far. */
  long attempts() {
    return attempts.get();
  }

  boolean isCancelled() {
    return cancelled;
  }

  /** After this no request of the scope starts any more; answers the one that runs. */
  @Nullable Call cancel() {
    cancelled = true;
    return current;
  }
}
