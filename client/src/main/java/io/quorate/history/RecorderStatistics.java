package io.quorate.history;

/**
 * A snapshot of a {@link Recorder}'s counters.
 *
 * @param recorded the number of operations whose invocation has been written or queued
 * @param unsampled the number of operations on keys outside the sample
 * @param dropped the number of sampled operations that are missing from the file; their keys cannot
 *     be checked
 * @param droppedCompletions the number of completions that are missing from the file; the checkers
 *     safely treat these outcomes as unknown
 * @param failed whether writing the file failed, in which case all later operations are missing
 */
public record RecorderStatistics(
    long recorded, long unsampled, long dropped, long droppedCompletions, boolean failed) {}
