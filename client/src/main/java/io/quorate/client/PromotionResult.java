package io.quorate.client;

import java.time.Duration;
import java.util.Optional;

/**
 * Reports the result or the dry-run plan of a promotion, a replication mode change, a recovery or a
 * restore. Immutable.
 */
public interface PromotionResult {
  /** Returns the name of the previous primary. */
  String from();

  /** Returns the name of the new primary. */
  String to();

  /** Returns whether the change was made; false for a plan. */
  boolean done();

  /** Returns the cluster's epoch after the change; each new primary starts a new epoch. */
  long epoch();

  /**
   * Returns an upper bound on how long writes were unavailable; if they were already unavailable,
   * it is measured from the request.
   */
  Duration unavailable();

  /**
   * Returns whether acknowledged writes may be lost or, if {@code done}, may have been lost; such a
   * change requires {@link DataLoss#ACCEPT}. Tentative writes are not considered.
   */
  boolean dataLossPossible();

  /** Returns the number of log entries that a restore has discarded; 0 for other changes. */
  long lostEntries();

  /** Returns a human-readable summary, including any lost writes. */
  String message();

  /** Returns the writes that a recovery would commit; present only in the plan of a recovery. */
  Optional<UncommittedWrites> uncommittedWrites();
}
