package io.quorate.server.request.read;

/**
 * A timestamped read index. Every write that was acknowledged before {@code asOfNanos} is at or
 * below {@code index} in the log.
 *
 * @param term the term of the leader that confirmed the index
 * @param asOfNanos the time at which the guarantee held, on this node's monotonic clock
 * @param local whether this node confirmed the index itself, as the leader
 */
public record ConfirmedReadIndex(long term, long index, long asOfNanos, boolean local) {
  /** Returns how many milliseconds ago this read index was known to be current, rounded up. */
  public long ageMs(long nowNanos) {
    return ceilMs(nowNanos - asOfNanos);
  }

  static long ceilMs(long nanos) {
    return Math.max(0, Math.ceilDiv(nanos, 1_000_000));
  }
}
