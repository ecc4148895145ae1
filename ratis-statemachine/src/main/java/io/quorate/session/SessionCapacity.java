package io.quorate.session;

/**
 * What a session would take without a refusal.
 *
 * @param lastSequence no higher one is recorded, abandoned or acknowledged
 * @param puts how many more results of puts without a previous value it can hold, at least
 */
public record SessionCapacity(long lastSequence, long puts) {
  public static final SessionCapacity NONE = new SessionCapacity(Long.MAX_VALUE, 0);
}
