package io.quorate.session;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Result;
import io.quorate.command.ResultCodec;
import io.quorate.proto.v1.OperationResult;
import org.jspecify.annotations.Nullable;

/**
 * What is known of one operation.
 *
 * @param index where it took effect; for a tombstone, where it was abandoned
 * @param result null = a tombstone
 */
record RecordedResult(long index, @Nullable OperationResult result) {
  /** What the operation is answered when it comes again. */
  AppliedCommand answer() {
    return result == null
        ? new AppliedCommand(
            new Result.Rejected(
                Result.Reason.ABANDONED,
                "the operation was resolved as not applied and can never be applied",
                0),
            index,
            false)
        : new AppliedCommand(ResultCodec.decode(result), index, true);
  }

  Result.Resolved resolved() {
    return result == null
        ? new Result.Resolved(false, null, 0)
        : new Result.Resolved(true, ResultCodec.decode(result), index);
  }
}
