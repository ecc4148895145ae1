package io.quorate.client.internal;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The deadline and cancellation state of one API call, which may consist of several requests.
 * Thread-safe.
 */
final class CallScope {
  private final long timeout;
  private final @Nullable CallTracer tracer;
  private volatile long deadline;
  private volatile boolean cancelled;
  private volatile @Nullable Call current;
  private final AtomicLong attempts = new AtomicLong();

  /** Whether a revocation need not wait for earlier writes. Set before it is submitted. */
  boolean mayOvertake;

  /** Creates a scope whose requests are not traced, such as those of background work. */
  CallScope(long timeoutNanos) {
    this(timeoutNanos, null);
  }

  CallScope(long timeoutNanos, @Nullable CallTracer tracer) {
    this.tracer = tracer;
    timeout = timeoutNanos;
    deadline = System.nanoTime() + timeoutNanos;
  }

  /** Starts the span of one of this call's requests, or returns null if it is not traced. */
  @Nullable CallSpan startSpan(Request request) {
    return tracer == null ? null : tracer.start(request);
  }

  /** Returns the timeout of the entire API call, in nanoseconds. */
  long timeout() {
    return timeout;
  }

  /** Returns the deadline as a {@link System#nanoTime} value. */
  long deadline() {
    return deadline;
  }

  /**
   * Restarts the timeout. A delete that runs in chunks calls this between chunks, so that a large
   * delete does not time out while it is making progress.
   */
  void restartTimeout() {
    deadline = System.nanoTime() + timeout;
  }

  void setCurrent(Call call) {
    current = call;
  }

  /**
   * Drops the reference to the most recent request, so that its response can be garbage collected
   * while this scope is still in use.
   */
  void clearCurrent() {
    current = null;
  }

  @Nullable Call current() {
    return current;
  }

  /** Counts one attempt, whether it is the first or a retry. */
  void countAttempt() {
    attempts.incrementAndGet();
  }

  /** Returns the number of attempts made so far, across all requests of this API call. */
  long attempts() {
    return attempts.get();
  }

  boolean isCancelled() {
    return cancelled;
  }

  /** Marks the API call as canceled, so that it sends no further requests. */
  void cancel() {
    cancelled = true;
  }
}
