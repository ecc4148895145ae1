package io.quorate.command;

/**
 * Structured details of an election, which supplement the textual description of its cause.
 *
 * @param kind the measured cause: process_exit, connection_lost, pause, gc, disk_stall, requested,
 *     bootstrap, restarted or unknown; empty if not recorded
 * @param votes the number of voters known to have voted for the new leader, including the leader
 *     itself; 0 if unknown
 * @param inheritedEntries the number of entries in the new leader's log that it did not know to be
 *     committed when it was elected; -1 if unknown
 * @param unknownEntries the number of entries for which the old leader returned an unknown outcome
 *     to clients; -1 if the old leader has not reported it
 * @param reported whether the old leader has sent its own diagnosis of the failure, such as a disk
 *     stall or a GC pause
 */
public record ElectionDetails(
    String kind, int votes, long inheritedEntries, long unknownEntries, boolean reported) {
  /** The placeholder for an election that was recorded without details. */
  public static final ElectionDetails NONE = new ElectionDetails("", 0, -1, -1, false);
}
