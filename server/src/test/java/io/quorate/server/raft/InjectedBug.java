package io.quorate.server.raft;

import static io.quorate.server.raft.ModelScenario.ONE;
import static io.quorate.server.raft.ModelScenario.TWO;

/**
 * A bug that is deliberately injected into the model of the promotion protocol, together with a
 * scenario in which the model checker ({@link ModelSearch}) must find it. Each bug shows why a
 * safety rule is needed, so add one whenever you change a rule.
 */
enum InjectedBug {
  NONE(0, ModelScenario.of(2, 2, ONE, 0, 0, 0, 0, 0)),
  /** A promotion picks the most up-to-date log by length alone, ignoring epochs and terms. */
  ORDER_BY_INDEX(3, ModelScenario.of(3, 2, TWO, 1, 0, 0, 0, 0)),
  /** A promotion picks the most up-to-date log by epoch and index, ignoring the term. */
  ORDER_WITHOUT_TERM(1, ModelScenario.of(3, 2, ONE, 2, 1, 0, 0, 0)),
  /**
   * A promotion proceeds without a majority, as long as its participants intersect every write
   * quorum. The new primary also takes over immediately.
   */
  NO_MAJORITY(2, ModelScenario.of(3, 3, TWO, 1, 0, 0, 1, 0)),
  /**
   * A promotion computes its quorum from the first configuration in the log, ignoring later
   * changes.
   */
  OLD_CONFIGURATION(2, ModelScenario.of(3, 2, ONE, 1, 0, 0, 1, 0)),
  /** A node that has stopped accepting entries for a promotion forgets this when it restarts. */
  SEAL_NOT_DURABLE(1, ModelScenario.of(3, 2, ONE, 1, 1, 0, 0, 0)),
  /**
   * A member continues to accept entries from the old primary after promising a promotion
   * coordinator that it would stop.
   */
  SEAL_REJECTS_NOTHING(3, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /**
   * A promotion coordinator that gets no response from its chosen node asks a second node to become
   * the primary under the same ballot.
   */
  TWO_FIRST_PRIMARIES(3, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** A new primary serves requests before enough members have stored its first log entry. */
  OPEN_IMMEDIATELY(1, ModelScenario.of(3, 1, TWO, 1, 0, 0, 0, 0)),
  /**
   * A new primary advances the high watermark over its predecessor's entries before its own first
   * entry has reached the write quorum.
   */
  WATERMARK_TOO_EARLY(2, ModelScenario.of(4, 2, TWO, 1, 0, 1, 1, 0)),
  /** A rejoining member truncates its log and fetches the new epoch's entries in separate steps. */
  NON_ATOMIC_REJOIN(1, ModelScenario.of(3, 2, TWO, 1, 0, 1, 0, 0)),
  /** A replica applies its entire log, including entries that have not reached the write quorum. */
  APPLY_ABOVE_WATERMARK(5, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /**
   * The primary sends the high watermark as an index without a term, so a replica may apply a
   * different entry at that index.
   */
  WATERMARK_WITHOUT_TERM(5, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** The primary serves a linearizable read without confirmation from the replicas. */
  UNCONFIRMED_READ(2, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** A restarted primary serves reads before its log has reached the write quorum again. */
  READ_AFTER_RESTART(2, ModelScenario.of(3, 2, ONE, 1, 1, 0, 0, 0)),
  /**
   * A promotion is reported as lossless based only on the number of replicas that have stopped
   * accepting entries for it.
   */
  LOSSLESS_BY_COPY_COUNT(3, ModelScenario.of(3, 3, ONE, 1, 0, 1, 1, 0)),
  /**
   * When two logs have diverged, the one from the higher epoch always wins, without asking the
   * operator.
   */
  NO_CONFLICT_CHECK(3, ModelScenario.of(3, 2, TWO, 1, 0, 1, 0, 0)),
  /**
   * A member that has agreed to one promotion attempt rejects all later attempts, even those with a
   * higher ballot.
   */
  NO_PREEMPTION(4, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** A removed member does not receive the entry that removes it. */
  FORGET_REMOVED(4, ModelScenario.of(2, 2, ONE, 1, 0, 0, 0, 1)),
  /** A non-member that is promoted to primary is not added to the membership. */
  FIRST_PRIMARY_NOT_ADDED(4, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 1));

  /** The number of the invariant in {@link ModelInvariants} that this bug violates. */
  final int invariant;

  // The suppression is safe, because the lists in a scenario are immutable.
  @SuppressWarnings("ImmutableEnumChecker")
  final ModelScenario scenario;

  InjectedBug(int invariant, ModelScenario scenario) {
    this.invariant = invariant;
    this.scenario = scenario;
  }
}
