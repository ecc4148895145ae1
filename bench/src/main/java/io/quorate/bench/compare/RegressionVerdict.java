package io.quorate.bench.compare;

import io.quorate.bench.measurement.CaseMeasurement;
import java.util.ArrayList;
import java.util.List;

/** The result of comparing HEAD with the baseline commit on one benchmark case. */
sealed interface RegressionVerdict {
  /**
   * HEAD is not worse than the baseline commit by more than the regression threshold on any metric.
   */
  record Passed() implements RegressionVerdict {}

  /**
   * HEAD's median is worse than the baseline's by more than the threshold, but their min-max ranges
   * overlap, so the difference may be noise.
   *
   * @param details one sentence for each affected metric
   */
  record Unclear(List<String> details) implements RegressionVerdict {
    public Unclear {
      details = List.copyOf(details);
    }
  }

  /**
   * HEAD's median is worse than the baseline's by more than the threshold, and their min-max ranges
   * do not overlap.
   *
   * @param details one sentence for each affected metric
   */
  record Regressed(List<String> details) implements RegressionVerdict {
    public Regressed {
      details = List.copyOf(details);
    }
  }

  /** The benchmark case failed before all of its measurement rounds had completed. */
  record NotMeasured(String details) implements RegressionVerdict {}

  /**
   * Decides whether HEAD has regressed on one benchmark case. {@code row} must hold HEAD's results
   * first and the baseline commit's results second.
   *
   * @param threshold the regression threshold in percent
   */
  static RegressionVerdict of(CaseMeasurement row, double threshold) {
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
