package io.quorate.bench.compare;

import io.quorate.bench.turns.RowMeasurement;
import java.util.ArrayList;
import java.util.List;

/** The result of comparing one row between HEAD and the baseline. */
sealed interface Verdict {
  /** No metric is worse by more than the regression threshold. */
  record Passed() implements Verdict {}

  /**
   * A median is worse by more than the threshold, but the ranges overlap, so the difference may be
   * noise.
   *
   * @param details one sentence for each affected metric
   */
  record Unclear(List<String> details) implements Verdict {
    public Unclear {
      details = List.copyOf(details);
    }
  }

  /**
   * A median is worse by more than the threshold, and the ranges do not overlap.
   *
   * @param details one sentence for each affected metric
   */
  record Regressed(List<String> details) implements Verdict {
    public Regressed {
      details = List.copyOf(details);
    }
  }

  /** The row failed before all of its rounds were measured. */
  record NotMeasured(String details) implements Verdict {}

  /**
   * Returns the verdict for a row whose first list of rounds belongs to HEAD.
   *
   * @param threshold the regression threshold in percent
   */
  static Verdict of(RowMeasurement row, double threshold) {
    var failure = row.failure();
    if (failure != null) return new NotMeasured(failure);
    var regressions = new ArrayList<String>();
    var unclear = new ArrayList<String>();
    for (var metric : RegressionMetric.values()) {
      var worse = metric.percentWorse(row.first(), row.second());
      if (worse > threshold) {
        var disjoint = metric.rangesAreDisjoint(row.first(), row.second());
        (disjoint ? regressions : unclear).add(metric.describe(worse));
      }
    }
    if (!regressions.isEmpty()) return new Regressed(regressions);
    return unclear.isEmpty() ? new Passed() : new Unclear(unclear);
  }

  /** Returns the label that reports use for this verdict. */
  default String label() {
    return switch (this) {
      case Passed _ -> "kept";
      case Unclear _ -> "unclear";
      case Regressed _ -> "LOST";
      case NotMeasured _ -> "NOT MEASURED";
    };
  }
}
