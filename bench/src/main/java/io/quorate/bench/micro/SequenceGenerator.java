package io.quorate.bench.micro;

/**
 * Generates the request sequence numbers of a busy client that always has two log entries in
 * flight. The operations in entry N therefore acknowledge the responses up to entry N - 2.
 */
final class SequenceGenerator {
  /** The first sequence number. All numbers from here to 2^35 are encoded in five bytes. */
  private static final long BASE = 1L << 28;

  private long last = BASE;
  private long lastOfPrevious = BASE;
  private long acknowledged = BASE;

  /**
   * Starts an entry and returns the sequence number of its first operation. The other operations
   * are numbered consecutively.
   */
  long begin(int operations) {
    acknowledged = lastOfPrevious;
    lastOfPrevious = last;
    last += operations;
    return lastOfPrevious + 1;
  }

  /** Returns the highest sequence number that the operations of the current entry acknowledge. */
  long acknowledged() {
    return acknowledged;
  }
}
