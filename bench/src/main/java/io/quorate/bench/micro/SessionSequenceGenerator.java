package io.quorate.bench.micro;

/**
 * Generates the request sequence numbers of a simulated client that always has two log entries in
 * flight. Each request also tells the server which responses the client has received. The requests
 * in entry N therefore confirm the responses up to entry N - 2.
 */
final class SessionSequenceGenerator {
  /**
   * The first sequence number. Every number from this value up to 2^35 is encoded as a five-byte
   * varint, so the size of an entry never changes.
   */
  private static final long BASE = 1L << 28;

  private long last = BASE;
  private long lastOfPrevious = BASE;
  private long acknowledged = BASE;

  /**
   * Reserves consecutive sequence numbers for the operations of the next log entry, and returns the
   * first number.
   */
  long begin(int operations) {
    acknowledged = lastOfPrevious;
    lastOfPrevious = last;
    last += operations;
    return lastOfPrevious + 1;
  }

  /**
   * Returns the highest sequence number for which the simulated client has received a response. The
   * requests in the current log entry report this number to the server.
   */
  long acknowledged() {
    return acknowledged;
  }
}
