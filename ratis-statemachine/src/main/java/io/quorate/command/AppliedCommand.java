package io.quorate.command;

/**
 * The outcome of one command in an applied log entry.
 *
 * @param index the log index at which the command took effect; for a duplicate, the index of the
 *     entry that first applied it
 * @param duplicate whether the command was a retry and its result came from the session's recorded
 *     results
 * @param denied the session or lease, such as {@code "lease 7"}, that the command could not use
 *     because it does not belong to the requester, or an empty string. This is for the audit log;
 *     the result must not reveal it to the requester
 * @param revision the revision of the command, or 0 if it changed no key, document or collection
 */
public record AppliedCommand(
    Result result, long index, boolean duplicate, String denied, long revision) {
  public AppliedCommand(Result result, long index, boolean duplicate) {
    this(result, index, duplicate, 0);
  }

  public AppliedCommand(Result result, long index, boolean duplicate, long revision) {
    this(result, index, duplicate, "", revision);
  }

  public AppliedCommand withDenied(String resource) {
    return new AppliedCommand(result, index, duplicate, resource, revision);
  }
}
