package io.quorate.command;

import io.quorate.proto.v1.OperationResult;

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
 * @param observedRevision if the command has no revision, that of the state that it saw
 */
public record AppliedCommand(
    Result result,
    long index,
    boolean duplicate,
    String denied,
    long revision,
    long observedRevision) {
  public AppliedCommand(Result result, long index, boolean duplicate) {
    this(result, index, duplicate, 0);
  }

  public AppliedCommand(Result result, long index, boolean duplicate, long revision) {
    this(result, index, duplicate, "", revision, 0);
  }

  /** Returns the outcome of a retry, given the recorded result of the first attempt. */
  public static AppliedCommand duplicateOf(OperationResult recorded, long index) {
    return new AppliedCommand(
        ResultCodec.decode(recorded),
        index,
        true,
        "",
        recorded.getRevision(),
        recorded.getObservedRevision());
  }

  /** Returns the revision of the state right after the command took effect. */
  public long stateRevision() {
    return Math.max(revision, observedRevision);
  }

  public AppliedCommand withDenied(String resource) {
    return new AppliedCommand(result, index, duplicate, resource, revision, observedRevision);
  }
}
