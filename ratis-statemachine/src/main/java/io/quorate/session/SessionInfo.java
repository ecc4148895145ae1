package io.quorate.session;

/**
 * The status of a session, as returned by a read.
 *
 * @param client the name that the client supplied
 * @param owner the user who opened the session, or an empty string if it has no owner
 * @param acknowledged the sequence number up to which the client has received all results
 * @param results the number of retained results, including tombstones
 */
public record SessionInfo(String client, String owner, long acknowledged, int results) {}
