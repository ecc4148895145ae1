package io.quorate.session;

/**
 * Limits on the idle time of a client session and on the results that it retains for deduplicating
 * retries.
 *
 * @param ttlMs the minimum time that an idle session stays alive; the session may live up to 1/16
 *     longer
 * @param maxResults the maximum number of retained results. An acknowledged result still counts
 *     while it shares a stored record with an unacknowledged one. Tombstones of canceled operations
 *     may raise the count to twice this limit, and replays to about three times.
 * @param maxBytes the maximum total size of the retained results. The size is checked before each
 *     operation, so the last result may exceed the limit.
 */
public record SessionLimits(long ttlMs, int maxResults, long maxBytes) {}
