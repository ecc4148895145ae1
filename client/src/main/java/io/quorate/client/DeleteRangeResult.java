package io.quorate.client;

/**
 * Reports the result of a range delete, which runs in atomic chunks of at most 1,000 keys.
 * Immutable.
 *
 * @param deleted the total number of deleted keys
 * @param write the acknowledgment of the final delete request
 */
public record DeleteRangeResult(long deleted, WriteInfo write) {}
