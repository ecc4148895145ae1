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
 * The outcome of a write to one key, as reported to its caller or by {@code resolve}.
 *
 * @param result the result of the write, present if it was applied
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
   * Returns whether the outcome that {@code resolve} later reported for a write contradicts this
   * outcome, which the write's caller received.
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
   * Records this outcome in the history as the result of {@code write}, which is a single write or
   * the branch of a transaction that writes.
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
                  new Version(put.createIndex(), put.version()), null, null, null, null));
      default -> write.ok(OperationCompletion.NONE);
    }
  }

  private static OperationCompletion rejectedCompletion(long actualVersion) {
    return OperationCompletion.rejected(new Version(0, actualVersion));
  }
}
