package io.quorate.session;

/**
 * The number of additional puts that a client session can accept before it reaches its limit on
 * unacknowledged results.
 *
 * @param lastSequence the highest sequence number that the session has used; only puts with a
 *     higher number are guaranteed to be accepted
 * @param puts a lower bound on the number of additional puts, assuming that they do not return
 *     previous values
 * @param owner the user who opened the session, or an empty string if it has no owner
 */
public record SessionCapacity(long lastSequence, long puts, String owner) {
  public static final SessionCapacity NONE = new SessionCapacity(Long.MAX_VALUE, 0, "");
}
