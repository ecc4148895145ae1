package io.quorate.client;

/**
 * The leadership of an election, which is a lock with a value. Obtain an instance from {@link
 * Elections#campaign}. Thread-safe.
 */
public interface Leadership extends DistributedLock {
  /**
   * Replaces the leader's value without a new election. The fencing token does not change.
   *
   * @param value the new value, at most 4,096 bytes in UTF-8
   * @return false if the leadership has ended, in which case nothing was written
   * @throws IllegalArgumentException if the value is too long
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the write may have been applied
   */
  boolean proclaim(String value);

  /** Passes the leadership to the next candidate. This is the same as {@link #close}. */
  default void resign() {
    close();
  }
}
