package io.quorate.command;

/**
 * The outcome of one command in an applied log entry.
 *
 * @param index the log index at which the command took effect; for a duplicate, the index of the
 *     entry that first applied it
 * @param duplicate whether the command was a retry and its result came from the session's recorded
 *     results
 */
public record AppliedCommand(Result result, long index, boolean duplicate) {}
