package io.quorate.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ConcernNotMetException;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.OpResult;
import io.quorate.client.OperationId;
import io.quorate.client.OperationOutcome;
import io.quorate.client.Outcome;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WriteOutcomeTest {
  private static final OpResult FIRST = new OpResult.Put(1, 7, Optional.empty());
  private static final OpResult SECOND = new OpResult.Put(2, 7, Optional.empty());
  private static final WriteOutcome ABANDONED = resolved(Optional.empty(), Optional.empty());
  private static final WriteOutcome REFUSED_BY_3 =
      resolved(Optional.empty(), Optional.of(refused(3)));

  @Test
  void anAppliedWriteDidWhatItsCallerWasTold() {
    assertFalse(WriteOutcome.of(FIRST).contradicts(applied(FIRST)));
    assertTrue(WriteOutcome.of(FIRST).contradicts(applied(SECOND)));
    assertTrue(WriteOutcome.of(FIRST).contradicts(ABANDONED));
  }

  @Test
  void aRefusedWriteToldAsAppliedIsAContradiction() {
    assertTrue(unmet(Optional.of(FIRST)).contradicts(REFUSED_BY_3));
    assertFalse(unmet(Optional.of(FIRST)).contradicts(applied(FIRST)));
    assertTrue(unmet(Optional.empty()).contradicts(applied(FIRST)), "the result is owed");
  }

  @Test
  void aRefusalNamesTheVersionThatWasMet() {
    assertFalse(WriteOutcome.of(refused(3)).contradicts(REFUSED_BY_3));
    assertTrue(WriteOutcome.of(refused(2)).contradicts(REFUSED_BY_3));
    assertTrue(WriteOutcome.of(refused(3)).contradicts(applied(FIRST)));
  }

  private static WriteOutcome applied(OpResult result) {
    return resolved(Optional.of(result), Optional.empty());
  }

  private static WriteOutcome resolved(
      Optional<OpResult> result, Optional<QuorateException> rejection) {
    var outcome = result.isPresent() ? Outcome.APPLIED : Outcome.NOT_APPLIED;
    return WriteOutcome.of(
        new OperationOutcome(new OperationId(1, 1), outcome, 9, result, rejection));
  }

  private static QuorateException refused(long found) {
    var failure = ErrorDetails.of(ErrorCode.PRECONDITION_FAILED, Outcome.NOT_APPLIED, "refused");
    return new PreconditionFailedException(failure, found);
  }

  private static WriteOutcome unmet(Optional<OpResult> result) {
    var failure = ErrorDetails.of(ErrorCode.CONCERN_NOT_MET, Outcome.APPLIED, "not met");
    return WriteOutcome.of(
        new ConcernNotMetException(failure, 9, List.of(), 3, result, Optional.empty()));
  }
}
