package io.quorate.session;

import io.quorate.command.AppliedCommand;
import io.quorate.command.Results;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.ResolveResult;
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
            Results.rejected(
                ErrorCode.ABANDONED,
                "the operation was resolved as not applied and can never be applied"),
            index,
            false)
        : new AppliedCommand(result, index, true);
  }

  OperationResult toResolved(int entryVersion) {
    if (result == null) {
      return Results.NOT_APPLIED;
    }
    var resolved = ResolveResult.newBuilder().setApplied(true).setResult(result).setIndex(index);
    if (entryVersion >= 2 && result.hasResolve()) {
      // See Results.isResolve. The reply could be too deep for the node that forwards it.
      resolved.getResultBuilder().getResolveBuilder().clearResult();
    }
    return OperationResult.newBuilder().setResolve(resolved).build();
  }
}
