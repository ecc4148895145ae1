package io.quorate.session;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Result;
import io.quorate.command.ResultCodec;
import io.quorate.proto.v1.OperationResult;
import org.jspecify.annotations.Nullable;

/**
 * The recorded outcome of a session's operation: either its result, or a tombstone that prevents
 * the operation from ever being applied.
 *
 * @param index the log index at which the operation was applied or the tombstone was written
 * @param result the result, or null for a tombstone
 */
record RecordedResult(long index, @Nullable OperationResult result) {
  /**
   * Converts this stored outcome into the response that the client receives if it retries the
   * operation.
   */
  AppliedCommand toAppliedCommand() {
    return result == null
        ? new AppliedCommand(
            new Result.Rejected(
                Result.Reason.ABANDONED,
                "the operation was resolved as not applied and can never be applied",
                0),
            index,
            false)
        : AppliedCommand.duplicateOf(result, index);
  }

  Result.Resolved toResolved() {
    return result == null
        ? new Result.Resolved(false, null, 0, 0)
        : new Result.Resolved(true, ResultCodec.decode(result), index, result.getRevision());
  }
}
