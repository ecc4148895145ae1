package io.quorate.bench.compare;

import io.quorate.bench.turns.RowMeasurement;
import java.util.List;

/**
 * The benchmark results of HEAD and of a baseline commit. In each row, the first list of rounds
 * belongs to HEAD.
 *
 * @param commit the short hash of the baseline commit
 * @param threshold the regression threshold in percent, above which a row fails
 */
record Comparison(String commit, double threshold, List<RowMeasurement> rows) {
  /** The exit code of {@code bench/compare} if no row regressed. */
  static final int EXIT_PASSED = 0;

  static final int EXIT_REGRESSED = 1;
  static final int EXIT_NOT_MEASURED = 3;

  Comparison {
    rows = List.copyOf(rows);
  }

  Verdict verdict(RowMeasurement row) {
    return Verdict.of(row, threshold);
  }

  /**
   * Returns the exit code. A measured regression takes precedence over rows that could not be
   * measured.
   */
  int exitCode() {
    if (anyVerdict(Verdict.Regressed.class)) return EXIT_REGRESSED;
    return isPartial() ? EXIT_NOT_MEASURED : EXIT_PASSED;
  }

  /** Returns whether any row could not be measured completely. */
  boolean isPartial() {
    return anyVerdict(Verdict.NotMeasured.class);
  }

  private boolean anyVerdict(Class<? extends Verdict> kind) {
    return rows.stream().map(this::verdict).anyMatch(kind::isInstance);
  }
}
