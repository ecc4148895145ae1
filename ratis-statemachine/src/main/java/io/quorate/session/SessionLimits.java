package io.quorate.session;

/**
 * Limits on the idle time of a session and on the results that it retains.
 *
 * @param ttlMs the minimum time that an idle session stays alive; it may live up to 1/16 longer
 * @param maxResults the maximum number of retained results, counting unacknowledged results and
 *     those stored in the same record as one; tombstones may be added up to twice this limit
 * @param maxBytes the maximum total size of the retained results; it is checked before each
 *     operation, so the last result may exceed it
 */
public record SessionLimits(long ttlMs, int maxResults, long maxBytes) {}
