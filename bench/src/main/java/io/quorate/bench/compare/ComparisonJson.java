package io.quorate.bench.compare;

import io.quorate.bench.turns.Round;
import io.quorate.bench.turns.RowMeasurement;
import io.quorate.bench.turns.Spread;
import io.quorate.json.Json;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** Formats a comparison as JSON, including every round. Times are in microseconds. */
final class ComparisonJson {
  private ComparisonJson() {}

  static Json.Fields of(Comparison comparison) {
    return Json.fields()
        .add("loss_percent", comparison.threshold())
        .add("partial", comparison.isPartial())
        .add("exit_code", comparison.exitCode())
        .add("results", comparison.rows().stream().map(row -> row(comparison, row)).toList());
  }

  private static Json.Fields row(Comparison comparison, RowMeasurement row) {
    var verdict = comparison.verdict(row);
    return Json.fields()
        .add("row", row.row().toString())
        .add("verdict", verdict.label().toLowerCase(Locale.ROOT).replace(' ', '_'))
        .add("why", details(verdict))
        .add("ratio_nodes_cpu", ratio(row, Round::serverCpu))
        .add("ratio_ops_per_second", ratio(row, Round::opsPerSecond))
        .add("ratio_p50", ratio(row, Round::p50))
        .add("head_rounds", row.first().stream().map(Round::json).toList())
        .add("commit_rounds", row.second().stream().map(Round::json).toList());
  }

  private static List<String> details(Verdict verdict) {
    return switch (verdict) {
      case Verdict.Passed _ -> List.of();
      case Verdict.Unclear it -> it.details();
      case Verdict.Regressed it -> it.details();
      case Verdict.NotMeasured it -> List.of(it.details());
    };
  }

  /**
   * Returns HEAD's median divided by the baseline's median, or null if either side has no rounds.
   */
  private static @Nullable Double ratio(RowMeasurement row, ToDoubleFunction<Round> metric) {
    if (row.first().isEmpty() || row.second().isEmpty()) return null;
    return Spread.of(row.first(), metric).median() / Spread.of(row.second(), metric).median();
  }
}
