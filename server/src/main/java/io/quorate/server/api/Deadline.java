package io.quorate.server.api;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time on a monotonic clock after which the caller no longer waits for a response. Only
 * deadlines on the same clock can be compared.
 *
 * @param clock returns the current time in nanoseconds; {@link System#nanoTime} except in tests
 */
public record Deadline(long nanoTime, LongSupplier clock) {
  public static final Duration DEFAULT = Duration.ofSeconds(5);
  public static final LongSupplier SYSTEM_CLOCK = System::nanoTime;

  public Deadline(long nanoTime) {
    this(nanoTime, SYSTEM_CLOCK);
  }

  public static Deadline after(Duration duration) {
    return after(duration, SYSTEM_CLOCK);
  }

  public static Deadline after(Duration duration, LongSupplier clock) {
    return new Deadline(clock.getAsLong() + duration.toNanos(), clock);
  }

  /** Returns the deadline for a request's {@code timeout_ms}, where 0 means {@link #DEFAULT}. */
  public static Deadline ofRequest(int timeoutMs) {
    return after(requestTimeout(timeoutMs));
  }

  /** Converts a request's {@code timeout_ms}, where 0 means {@link #DEFAULT}. */
  public static Duration requestTimeout(int timeoutMs) {
    return timeoutMs == 0 ? DEFAULT : Duration.ofMillis(Integer.toUnsignedLong(timeoutMs));
  }

  /** Returns the earlier of this deadline and the end of a timeout that starts now. */
  public Deadline atMost(Duration timeout) {
    return orEarlier(after(timeout, clock));
  }

  public Deadline orLater(Deadline other) {
    return other.nanoTime - nanoTime > 0 ? other : this;
  }

  public Deadline orEarlier(Deadline other) {
    return other.nanoTime - nanoTime < 0 ? other : this;
  }

  /** Returns the time left until the deadline, or zero if it has passed. */
  public Duration remaining() {
    return Duration.ofNanos(Math.max(0, nanoTime - clock.getAsLong()));
  }

  public boolean isPast() {
    return clock.getAsLong() - nanoTime >= 0;
  }
}
