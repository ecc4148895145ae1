package io.quorate.checker;

import io.quorate.checker.history.History;
import java.util.List;

/**
 * Checks a history for violations of one consistency guarantee. Implementations are stateless and
 * thread-safe.
 */
public interface Checker {
  /** Returns the name used in reports and on the command line. */
  String name();

  /** Checks the operations that are relevant to this checker and ignores all others. */
  CheckResult check(History history);

  /**
   * Returns all checkers that need no input other than the history and the initial state of its
   * keys.
   */
  static List<Checker> all(InitialState initial) {
    return List.of(
        new LinearizabilityChecker(initial),
        new LostWriteChecker(),
        new SessionGuaranteeChecker(),
        new BoundedStalenessChecker(),
        new CounterChecker(initial),
        new BankChecker(),
        new ListAppendChecker(),
        new MutualExclusionChecker(),
        new ScanSnapshotChecker(),
        new WatchChecker());
  }
}
