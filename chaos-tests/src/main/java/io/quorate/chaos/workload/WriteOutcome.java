package io.quorate.chaos.workload;

import io.quorate.client.ConcernNotMetException;
import io.quorate.client.KeyValue;
import io.quorate.client.OpResult;
import io.quorate.client.OperationOutcome;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateException;
import io.quorate.history.Completion;
import io.quorate.history.RecordedOperation;
import io.quorate.history.Version;
import java.util.Optional;

/**
 * What became of a write on one key, as its caller was told or as {@code resolve} says.
 *
 * @param result what it did, when APPLIED
 * @param found version of the key that a refused write met, 0 = the key was absent
 */
record WriteOutcome(Outcome outcome, Optional<OpResult> result, Optional<Long> found) {

  static WriteOutcome of(OpResult result) {
    return new WriteOutcome(Outcome.APPLIED, Optional.of(result), Optional.empty());
  }

  static WriteOutcome of(QuorateException failure) {
    return new WriteOutcome(
        failure.outcome(),
        failure instanceof ConcernNotMetException unmet ? unmet.result() : Optional.empty(),
        found(failure));
  }

  static WriteOutcome of(OperationOutcome resolution) {
    return new WriteOutcome(
        resolution.outcome(),
        resolution.result(),
        resolution.rejection().flatMap(WriteOutcome::found));
  }

  private static Optional<Long> found(QuorateException failure) {
    return failure instanceof PreconditionFailedException refused
        ? Optional.of(refused.currentVersion())
        : Optional.empty();
  }

  /** Whether {@code resolved} cannot be true when a caller was rightly told this. */
  boolean contradicts(WriteOutcome resolved) {
    return switch (outcome) {
      case UNKNOWN -> false;
      case APPLIED -> !equals(resolved);
      case NOT_APPLIED ->
          resolved.outcome != Outcome.NOT_APPLIED
              || (found.isPresent() && !found.equals(resolved.found));
    };
  }

  /** Completes the write, or the branch of a transaction that writes. */
  void complete(RecordedOperation write) {
    switch (outcome) {
      case APPLIED -> result.ifPresentOrElse(done -> complete(write, done), write::info);
      case NOT_APPLIED -> write.fail(found.map(WriteOutcome::refused).orElse(Completion.NONE));
      case UNKNOWN -> write.info();
    }
  }

  private static void complete(RecordedOperation write, OpResult result) {
    switch (result) {
      case OpResult.Transaction done when done.succeeded() ->
          complete(write, done.results().getFirst());
      case OpResult.Transaction done -> {
        var met = ((OpResult.Get) done.results().getFirst()).kv();
        write.fail(refused(met.map(KeyValue::version).orElse(0L)));
      }
      case OpResult.Put put ->
          write.ok(
              new Completion(
                  new Version(put.createIndex(), put.version()), null, null, null, null));
      default -> write.ok(Completion.NONE);
    }
  }

  private static Completion refused(long found) {
    return Completion.rejected(new Version(0, found));
  }
}
