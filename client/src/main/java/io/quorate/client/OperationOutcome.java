package io.quorate.client;

import java.util.Optional;

/**
 * Reports the final outcome of a write, as determined by {@link QuorateClient#resolve}. A write
 * that is reported as not applied can never be applied later. Immutable.
 *
 * @param operation the ID of the write
 * @param outcome {@link Outcome#APPLIED} or {@link Outcome#NOT_APPLIED}
 * @param index the log index at which the write was applied or aborted
 * @param result the result of the write, if it was applied
 * @param rejection the error, if the write was executed but rejected, for example because its
 *     precondition did not hold; the outcome is then {@link Outcome#NOT_APPLIED}
 */
public record OperationOutcome(
    OperationId operation,
    Outcome outcome,
    long index,
    Optional<OpResult> result,
    Optional<QuorateException> rejection) {

  /** {@return whether the write was applied} */
  public boolean applied() {
    return outcome == Outcome.APPLIED;
  }
}
