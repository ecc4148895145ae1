package io.quorate.session;

/**
 * Describes how many more puts a session is guaranteed to accept, and above which sequence number.
 *
 * @param lastSequence the highest sequence number that is recorded, abandoned or acknowledged
 * @param puts a lower bound on how many more put results, without previous values, the session can
 *     record
 */
public record SessionCapacity(long lastSequence, long puts) {
  public static final SessionCapacity NONE = new SessionCapacity(Long.MAX_VALUE, 0);
}
