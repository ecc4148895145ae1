package io.quorate.session;

/**
 * The status of a session, as returned by a read.
 *
 * @param client the name that the client supplied
 * @param owner the user who opened the session, or an empty string if it has no owner
 * @param openedMs the cluster time at which the session was opened
 * @param remainingMs the time until the session expires if it stays idle, measured from the state
 *     machine's cluster time; 0 if it has expired
 * @param acknowledged the sequence number up to which the client has received all results
 * @param results the number of retained results, including tombstones
 */
public record SessionInfo(
    long sessionId,
    String client,
    String owner,
    long openedMs,
    long remainingMs,
    long acknowledged,
    int results,
    long resultBytes) {}
