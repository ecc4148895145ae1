package io.quorate.server.api;

import java.time.Duration;

/**
 * The time, on this process's monotonic clock, after which the caller no longer waits for a
 * response.
 */
public record Deadline(long nanoTime) {
  public static final Duration DEFAULT = Duration.ofSeconds(5);

  public static Deadline after(Duration duration) {
    return new Deadline(System.nanoTime() + duration.toNanos());
  }

  /** Returns the deadline for a request's {@code timeout_ms}, where 0 means {@link #DEFAULT}. */
  public static Deadline ofRequest(int timeoutMs) {
    return after(timeoutMs == 0 ? DEFAULT : Duration.ofMillis(Integer.toUnsignedLong(timeoutMs)));
  }

  public Deadline orLater(Deadline other) {
    return other.nanoTime - nanoTime > 0 ? other : this;
  }

  public Deadline orEarlier(Deadline other) {
    return other.nanoTime - nanoTime < 0 ? other : this;
  }

  /** Returns the time left until the deadline, or zero if it has passed. */
  public Duration remaining() {
    return Duration.ofNanos(Math.max(0, nanoTime - System.nanoTime()));
  }

  public boolean isPast() {
    return System.nanoTime() - nanoTime >= 0;
  }
}
