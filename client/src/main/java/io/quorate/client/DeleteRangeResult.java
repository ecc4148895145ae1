package io.quorate.client;

/**
 * Reports the result of a range delete, which runs in atomic chunks of at most 1,000 keys.
 * Immutable.
 */
public interface DeleteRangeResult {
  /** Returns the total number of deleted keys. */
  long deleted();

  /** Returns the acknowledgment of the final delete request. */
  WriteInfo write();
}
