package io.quorate.command;

import io.quorate.proto.v1.OperationResult;

/**
 * The outcome of one command in an applied log entry.
 *
 * @param index the log index at which the command took effect; for a duplicate, the index of the
 *     entry that first applied it
 * @param duplicate whether the command was a retry and received the recorded result
 * @param denied the session or lease, such as {@code "lease 7"}, that the command could not use
 *     because it does not belong to the requester, or an empty string. This is for the audit log;
 *     the result must not reveal it to the requester
 */
public record AppliedCommand(OperationResult result, long index, boolean duplicate, String denied) {
  public AppliedCommand(OperationResult result, long index, boolean duplicate) {
    this(result, index, duplicate, "");
  }

  /** Returns the revision of the state right after the command took effect. */
  public long stateRevision() {
    return stateRevision(result);
  }

  /** Returns the revision of the state that a stored result describes. */
  public static long stateRevision(OperationResult result) {
    return result.getObservedRevision() != 0 ? result.getObservedRevision() : result.getRevision();
  }

  public AppliedCommand withDenied(String resource) {
    return new AppliedCommand(result, index, duplicate, resource);
  }
}
