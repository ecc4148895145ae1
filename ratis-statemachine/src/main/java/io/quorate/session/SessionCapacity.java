package io.quorate.session;

/**
 * The number of additional puts that a client session can accept before it reaches its limit on
 * unacknowledged results.
 *
 * @param lastSequence the highest sequence number that the session has used; only puts with a
 *     higher number are guaranteed to be accepted
 * @param puts a lower bound on the number of additional puts, assuming that they do not return
 *     previous values
 */
public record SessionCapacity(long lastSequence, long puts) {
  public static final SessionCapacity NONE = new SessionCapacity(Long.MAX_VALUE, 0);
}
