package io.quorate.server.concurrent;

/** A time interval whose bounds are {@link System#nanoTime} values. */
public record TimeInterval(long startNanos, long endNanos) {
  public long nanos() {
    return endNanos - startNanos;
  }

  /** Returns the number of nanoseconds by which this interval overlaps the given one. */
  public long overlapNanos(long fromNanos, long untilNanos) {
    long start = startNanos - fromNanos > 0 ? startNanos : fromNanos;
    long end = endNanos - untilNanos < 0 ? endNanos : untilNanos;
    return Math.max(0, end - start);
  }
}
