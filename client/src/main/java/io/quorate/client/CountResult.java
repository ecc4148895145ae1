package io.quorate.client;

/**
 * Reports the number of keys in a range. Immutable.
 *
 * @param count the number of keys
 * @param header the response header, which has the revision at which the keys were counted
 */
public record CountResult(long count, ResponseHeader header) {}
