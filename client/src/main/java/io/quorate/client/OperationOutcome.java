package io.quorate.client;

import java.util.Optional;

/**
 * Reports the final outcome of a write, as determined by {@link QuorateClient#resolve}. A write
 * that is reported as not applied can never be applied later. Immutable.
 */
public interface OperationOutcome {
  /** Returns the ID of the write. */
  OperationId operation();

  /** Returns either {@link Outcome#APPLIED} or {@link Outcome#NOT_APPLIED}. */
  Outcome outcome();

  /** Returns the log index at which the write was applied or aborted. */
  long index();

  /** Returns the result of the write, if it was applied. */
  Optional<OpResult> result();

  /**
   * Returns the error, if the write was executed but rejected, for example because its precondition
   * did not hold; the outcome is then {@link Outcome#NOT_APPLIED}.
   */
  Optional<QuorateException> rejection();

  /** {@return whether the write was applied} */
  default boolean applied() {
    return outcome() == Outcome.APPLIED;
  }
}
