package io.quorate.checker;

import java.util.ArrayList;
import java.util.List;

/**
 * The result of running one checker on a history.
 *
 * @param checker the name of the checker
 * @param operations the number of operations checked
 * @param violations the definite violations
 * @param unknowns one sentence for each case that the checker could not decide; if there are any,
 *     an empty list of violations does not prove the history valid
 */
public record CheckResult(
    String checker, long operations, List<Violation> violations, List<String> unknowns) {
  public CheckResult {
    violations = List.copyOf(violations);
    unknowns = List.copyOf(unknowns);
  }

  /**
   * Returns whether the history is definitely valid: there are no violations and no undecided
   * cases.
   */
  public boolean isValid() {
    return violations.isEmpty() && unknowns.isEmpty();
  }

  /** Accumulates a result. Not thread-safe. */
  static final class Builder {
    private final String checker;
    private final List<Violation> violations = new ArrayList<>();
    private final List<String> unknowns = new ArrayList<>();
    private long operations;

    Builder(String checker) {
      this.checker = checker;
    }

    void addChecked(long count) {
      operations += count;
    }

    void violation(Violation violation) {
      violations.add(violation);
    }

    void unknown(String reason) {
      unknowns.add(reason);
    }

    CheckResult build() {
      return new CheckResult(checker, operations, violations, unknowns);
    }
  }
}
