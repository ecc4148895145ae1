package io.quorate.harness.drill;

/** Converts nanoseconds to the nearest millisecond. */
final class MillisConversion {
  private MillisConversion() {}

  static long of(long nanos) {
    return Math.round(nanos / 1e6);
  }
}
