package io.quorate.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ConcernNotMetException;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.OpResult;
import io.quorate.client.OperationId;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateException;
import io.quorate.client.internal.Results;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WriteOutcomeTest {
  private static final OpResult FIRST = new Results.Put(1, 7, Optional.empty());
  private static final OpResult SECOND = new Results.Put(2, 7, Optional.empty());
  private static final WriteOutcome ABANDONED = resolved(Optional.empty(), Optional.empty());
  private static final WriteOutcome REJECTED_AT_VERSION_3 =
      resolved(Optional.empty(), Optional.of(preconditionFailure(3)));

  @Test
  void appliedWriteMustMatchTheResultItsCallerReceived() {
    assertFalse(WriteOutcome.of(FIRST).contradicts(applied(FIRST)));
    assertTrue(WriteOutcome.of(FIRST).contradicts(applied(SECOND)));
    assertTrue(WriteOutcome.of(FIRST).contradicts(ABANDONED));
  }

  @Test
  void rejectedWriteReportedAsAppliedIsAContradiction() {
    assertTrue(concernNotMet(Optional.of(FIRST)).contradicts(REJECTED_AT_VERSION_3));
    assertFalse(concernNotMet(Optional.of(FIRST)).contradicts(applied(FIRST)));
    assertTrue(
        concernNotMet(Optional.empty()).contradicts(applied(FIRST)),
        "an applied write must report its result");
  }

  @Test
  void rejectionMustReportTheVersionItFound() {
    assertFalse(WriteOutcome.of(preconditionFailure(3)).contradicts(REJECTED_AT_VERSION_3));
    assertTrue(WriteOutcome.of(preconditionFailure(2)).contradicts(REJECTED_AT_VERSION_3));
    assertTrue(WriteOutcome.of(preconditionFailure(3)).contradicts(applied(FIRST)));
  }

  private static WriteOutcome applied(OpResult result) {
    return resolved(Optional.of(result), Optional.empty());
  }

  private static WriteOutcome resolved(
      Optional<OpResult> result, Optional<QuorateException> rejection) {
    var outcome = result.isPresent() ? Outcome.APPLIED : Outcome.NOT_APPLIED;
    return WriteOutcome.of(
        new Results.OperationOutcome(new OperationId(1, 1), outcome, 9, result, rejection));
  }

  private static QuorateException preconditionFailure(long found) {
    var failure = ErrorDetails.of(ErrorCode.PRECONDITION_FAILED, Outcome.NOT_APPLIED, "refused");
    return new PreconditionFailedException(failure, found, 0, 0);
  }

  private static WriteOutcome concernNotMet(Optional<OpResult> result) {
    var failure = ErrorDetails.of(ErrorCode.CONCERN_NOT_MET, Outcome.APPLIED, "not met");
    return WriteOutcome.of(
        new ConcernNotMetException(failure, 9, List.of(), 3, result, Optional.empty()));
  }
}
