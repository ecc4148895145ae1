package io.quorate.client;

import java.time.Instant;

/**
 * Describes one leader change, with its cause and its impact. A duration or count of -1 means that
 * it was not measured. Immutable.
 *
 * @param time the time of the change, by the new leader's wall clock
 * @param term the Raft term of the new leader
 * @param from the name of the previous leader; empty if there was none
 * @param to the name of the new leader
 * @param trigger the event that started the election, such as {@code "timeout"}, {@code
 *     "process_gone"} or {@code "transfer"}
 * @param cause a human-readable description of the cause
 * @param detectedMs the time from the last contact with the old leader to the start of the
 *     election, in milliseconds
 * @param electedMs the time from the last contact with the old leader until the new leader was
 *     elected, in milliseconds
 * @param unavailableMs the time during which no write could be acknowledged, in milliseconds
 * @param kind the measured cause: {@code "process_gone"}, {@code "link_lost"}, {@code "pause"},
 *     {@code "gc"}, {@code "disk_stall"}, {@code "asked"}, {@code "founded"}, {@code "restarted"}
 *     or {@code "unknown"}; empty if an older version recorded the change
 * @param votes the number of voters known to have voted for the new leader, including itself; 0 if
 *     unknown
 * @param inheritedEntries the number of log entries that the new leader did not know to be
 *     committed when it was elected, and then committed
 * @param unknownEntries the number of log entries for which the old leader reported an unknown
 *     outcome to its callers
 * @param reported whether the old leader has reported its own measurements
 */
public record Election(
    Instant time,
    long term,
    String from,
    String to,
    String trigger,
    String cause,
    long detectedMs,
    long electedMs,
    long unavailableMs,
    String kind,
    int votes,
    long inheritedEntries,
    long unknownEntries,
    boolean reported) {}
