package io.quorate.chaos.workload;

import io.quorate.client.ConcernNotMetException;
import io.quorate.client.KeyValue;
import io.quorate.client.OpResult;
import io.quorate.client.OperationOutcome;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateException;
import io.quorate.history.OperationCompletion;
import io.quorate.history.RecordedOperation;
import io.quorate.history.Version;
import java.util.Optional;

/**
 * The outcome of a write to one key. It comes either from the write's response or from a later
 * {@code resolve} call, which asks the cluster whether the write was applied.
 *
 * @param result the result of the write, present if the write was applied
 * @param actualVersion the key's version when a precondition failed; 0 means that the key was
 *     absent
 */
record WriteOutcome(Outcome outcome, Optional<OpResult> result, Optional<Long> actualVersion) {

  static WriteOutcome of(OpResult result) {
    return new WriteOutcome(Outcome.APPLIED, Optional.of(result), Optional.empty());
  }

  static WriteOutcome of(QuorateException failure) {
    return new WriteOutcome(
        failure.outcome(),
        failure instanceof ConcernNotMetException unmet ? unmet.result() : Optional.empty(),
        actualVersion(failure));
  }

  static WriteOutcome of(OperationOutcome resolution) {
    return new WriteOutcome(
        resolution.outcome(),
        resolution.result(),
        resolution.rejection().flatMap(WriteOutcome::actualVersion));
  }

  private static Optional<Long> actualVersion(QuorateException failure) {
    return failure instanceof PreconditionFailedException refused
        ? Optional.of(refused.currentVersion())
        : Optional.empty();
  }

  /**
   * Returns whether two reports about the same write contradict each other. This object is the
   * outcome that the writer received, and {@code resolved} is the outcome that the cluster reported
   * when asked later.
   */
  boolean contradicts(WriteOutcome resolved) {
    return switch (outcome) {
      case UNKNOWN -> false;
      case APPLIED -> !equals(resolved);
      case NOT_APPLIED ->
          resolved.outcome != Outcome.NOT_APPLIED
              || (actualVersion.isPresent() && !actualVersion.equals(resolved.actualVersion));
    };
  }

  /**
   * Records this outcome in the operation history as the result of {@code write}. For a
   * transaction, {@code write} represents the branch that modifies the key.
   */
  void complete(RecordedOperation write) {
    switch (outcome) {
      case APPLIED -> result.ifPresentOrElse(done -> complete(write, done), write::info);
      case NOT_APPLIED ->
          write.fail(
              actualVersion.map(WriteOutcome::rejectedCompletion).orElse(OperationCompletion.NONE));
      case UNKNOWN -> write.info();
    }
  }

  private static void complete(RecordedOperation write, OpResult result) {
    switch (result) {
      case OpResult.Transaction done when done.succeeded() ->
          complete(write, done.results().getFirst());
      case OpResult.Transaction done -> {
        var current = ((OpResult.Get) done.results().getFirst()).kv();
        write.fail(rejectedCompletion(current.map(KeyValue::version).orElse(0L)));
      }
      case OpResult.Put put ->
          write.ok(
              new OperationCompletion(
                  new Version(put.createRevision(), put.version()), null, null, null, null));
      default -> write.ok(OperationCompletion.NONE);
    }
  }

  private static OperationCompletion rejectedCompletion(long actualVersion) {
    return OperationCompletion.rejected(new Version(0, actualVersion));
  }
}
