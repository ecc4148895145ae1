package io.quorate.client.internal;

import static io.quorate.client.internal.DurationText.format;

import java.time.Duration;

/**
 * Checks the durations, sizes and counts that applications pass, before they are converted or sent.
 * Each method returns its value, or throws an {@link IllegalArgumentException} that names the
 * parameter and its range. The ranges are inclusive, and equal to those of the server.
 */
public final class Ranges {
  /** The maximum number of documents that a query returns, or that a search ranks. */
  public static final int MAX_DOCUMENTS = 1000;

  public static final int MAX_DIMENSION = 4096;

  static final Duration MILLISECOND = Duration.ofMillis(1);

  /** Requests carry a timeout as a number of milliseconds with 31 bits. */
  private static final Duration MAX_TIMEOUT = Duration.ofDays(24);

  private Ranges() {}

  public static Duration timeout(String name, Duration value) {
    return between(name, value, MILLISECOND, MAX_TIMEOUT);
  }

  public static long keyTtlMs(Duration ttl) {
    return roundUp(between("ttl", ttl, MILLISECOND, Duration.ofDays(3653)));
  }

  static long leaseTtlMs(Duration ttl) {
    return roundUp(between("ttl", ttl, Duration.ofSeconds(1), Duration.ofDays(31)));
  }

  /** Converts a checked duration to milliseconds, so that nothing expires early. */
  static long roundUp(Duration value) {
    return value.plusNanos(999_999).toMillis();
  }

  public static int limit(int limit) {
    return between("limit", limit, 1, MAX_DOCUMENTS);
  }

  public static int candidates(int candidates) {
    return between("candidates", candidates, 0, 10_000);
  }

  public static int atLeast(String name, int value, int min) {
    return between(name, value, min, Integer.MAX_VALUE);
  }

  public static long atLeast(String name, long value, long min) {
    return between(name, value, min, Long.MAX_VALUE);
  }

  public static int between(String name, int value, int min, int max) {
    return (int) between(name, (long) value, min, max);
  }

  public static long between(String name, long value, long min, long max) {
    if (value < min || value > max) {
      throw outOfRange(name, value, min, max);
    }
    return value;
  }

  public static Duration between(String name, Duration value, Duration min, Duration max) {
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw outOfRange(name, format(value), format(min), format(max));
    }
    return value;
  }

  private static RuntimeException outOfRange(String name, Object value, Object min, Object max) {
    return new IllegalArgumentException(
        name + " must be from " + min + " to " + max + "; found " + value);
  }
}
