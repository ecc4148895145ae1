package io.quorate.harness.drill;

/** Converts nanoseconds to the nearest millisecond. */
final class NanosToMillis {
  private NanosToMillis() {}

  static long of(long nanos) {
    return Math.round(nanos / 1e6);
  }
}
