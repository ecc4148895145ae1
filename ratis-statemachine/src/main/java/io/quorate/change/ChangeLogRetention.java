package io.quorate.change;

/**
 * The retention limits of the change log, by count, size and age. An operation counts once for each
 * change that it made.
 */
public record ChangeLogRetention(long operations, long bytes, long ageMs) {}
