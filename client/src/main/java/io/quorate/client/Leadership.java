package io.quorate.client;

/**
 * The leadership of an election, which is a lock with a value. Obtain an instance from {@link
 * Elections#campaign}. Thread-safe. Methods that contact the cluster throw {@link QuorateException}
 * if they fail or time out.
 */
public interface Leadership extends DistributedLock {
  /**
   * Replaces the leader's value without a new election. The fencing token does not change.
   *
   * @param value the new value, at most 4,096 bytes in UTF-8
   * @return false if the leadership has ended, in which case nothing was written
   * @throws IllegalArgumentException if the value is too long
   */
  boolean proclaim(String value);

  /** Passes the leadership to the next candidate. This is the same as {@link #close}. */
  default void resign() {
    close();
  }
}
