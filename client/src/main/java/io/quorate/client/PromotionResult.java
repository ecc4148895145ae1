package io.quorate.client;

import java.time.Duration;
import java.util.Optional;

/**
 * Reports the result or the dry-run plan of a promotion, a replication mode change, a recovery or a
 * restore. Immutable.
 *
 * @param from the name of the previous primary
 * @param to the name of the new primary
 * @param done whether the change was made; false for a plan
 * @param epoch the cluster's epoch after the change; each new primary starts a new epoch
 * @param unavailable an upper bound on how long writes were unavailable; if they were already
 *     unavailable, it is measured from the request
 * @param dataLossPossible whether acknowledged writes may be lost or, if {@code done}, may have
 *     been lost; such a change requires {@link DataLoss#ACCEPT}. Tentative writes are not
 *     considered
 * @param lostEntries the number of log entries that a restore has discarded; 0 for other changes
 * @param message a human-readable summary, including any lost writes
 * @param uncommittedWrites the uncommitted writes that a recovery would commit; present only in the
 *     plan of a recovery
 */
public record PromotionResult(
    String from,
    String to,
    boolean done,
    long epoch,
    Duration unavailable,
    boolean dataLossPossible,
    long lostEntries,
    String message,
    Optional<UncommittedWrites> uncommittedWrites) {}
