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
 */
public record AppliedCommand(Result result, long index, boolean duplicate, String denied) {
  public AppliedCommand(Result result, long index, boolean duplicate) {
    this(result, index, duplicate, "");
  }

  public AppliedCommand withDenied(String resource) {
    return new AppliedCommand(result, index, duplicate, resource);
  }
}
