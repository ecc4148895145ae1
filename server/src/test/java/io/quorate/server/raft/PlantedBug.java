package io.quorate.server.raft;

import static io.quorate.server.raft.ModelScenario.ONE;
import static io.quorate.server.raft.ModelScenario.TWO;

/**
 * A bug that {@link ModelSearch} must find, with a scenario in which it does. Each shows why a rule
 * is there: whoever changes a rule adds one.
 */
enum PlantedBug {
  NONE(0, ModelScenario.of(2, 2, ONE, 0, 0, 0, 0, 0)),
  /** The longest log counts as the best. */
  ORDER_BY_INDEX(3, ModelScenario.of(3, 2, TWO, 1, 0, 0, 0, 0)),
  /** Logs are ordered by epoch and index, not by term. */
  ORDER_WITHOUT_TERM(1, ModelScenario.of(3, 2, ONE, 2, 1, 0, 0, 0)),
  /** Enough copies suffice for a takeover, and its epoch opens at once. */
  NO_MAJORITY(2, ModelScenario.of(3, 3, TWO, 1, 0, 0, 1, 0)),
  /** A takeover looks at the first configuration only. */
  OLD_CONFIGURATION(2, ModelScenario.of(3, 2, ONE, 1, 0, 0, 1, 0)),
  /** A restart forgets the seal. */
  SEAL_NOT_DURABLE(1, ModelScenario.of(3, 2, ONE, 1, 1, 0, 0, 0)),
  /** A sealed member goes on accepting appends. */
  SEAL_REFUSES_NOTHING(3, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** A promoter without an answer asks a second node to found, with the same ballot. */
  TWO_FOUNDERS(3, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** A new epoch does not wait until it is in force. */
  OPEN_AT_ONCE(1, ModelScenario.of(3, 1, TWO, 1, 0, 0, 0, 0)),
  /** An epoch counts older entries as held before it holds its first one. */
  HELD_TOO_EARLY(2, ModelScenario.of(4, 2, TWO, 1, 0, 1, 1, 0)),
  /** A returning member cuts its log first and fetches the new epoch later. */
  RETURN_PIECEMEAL(1, ModelScenario.of(3, 2, TWO, 1, 0, 1, 0, 0)),
  /** A replica applies what it has. */
  APPLY_UNHELD(5, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** A replica is told the index of what is held, not the position. */
  NEWS_BY_INDEX(5, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** The primary answers a linearizable read without asking. */
  READ_ALONE(2, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** A restarted primary answers reads at once. */
  READ_AFTER_RESTART(2, ModelScenario.of(3, 2, ONE, 1, 1, 0, 0, 0)),
  /** "Nothing lost" is concluded from the number of copies alone. */
  CLAIM_BY_COPIES(3, ModelScenario.of(3, 3, ONE, 1, 0, 1, 1, 0)),
  /** The higher epoch always wins. */
  NO_CONFLICT_CHECK(3, ModelScenario.of(3, 2, TWO, 1, 0, 1, 0, 0)),
  /** A seal cannot be replaced. */
  NO_OUTBID(4, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 0)),
  /** A removed member does not get the entry that removes it. */
  FORGET_REMOVED(4, ModelScenario.of(2, 2, ONE, 1, 0, 0, 0, 1)),
  /** A founder that is not a member does not become one. */
  FOUNDER_STAYS_OUT(4, ModelScenario.of(3, 2, ONE, 1, 0, 0, 0, 1));

  /** The invariant, as {@link ModelInvariants} numbers them, that it breaks. */
  final int invariant;

  @SuppressWarnings("ImmutableEnumChecker") // its lists are
  final ModelScenario scenario;

  PlantedBug(int invariant, ModelScenario scenario) {
    this.invariant = invariant;
    this.scenario = scenario;
  }
}
