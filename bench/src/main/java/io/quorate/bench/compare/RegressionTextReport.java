package io.quorate.bench.compare;

import io.quorate.bench.measurement.BenchmarkRoundResult;
import io.quorate.bench.measurement.CaseMeasurement;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.bench.measurement.RoundStatisticsFormatter;
import io.quorate.harness.text.Table;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Formats the benchmark comparison of two commits as a text table, followed by a legend and notes.
 */
final class RegressionTextReport {
  private static final String LEGEND =
      """

      Values are medians [lowest to highest] of the rounds. RATE is operations per second. NODES and
      GENERATOR are the CPU time per operation of all three nodes and of the client. The ratio is
      HEAD's median divided by the baseline's; above 1, HEAD has a higher rate or takes longer.
      """;

  private final CommitComparison comparison;

  private RegressionTextReport(CommitComparison comparison) {
    this.comparison = comparison;
  }

  static String of(CommitComparison comparison) {
    return new RegressionTextReport(comparison).text();
  }

  private String text() {
    var text = new StringBuilder(table().toString()).append(LEGEND);
    text.append(
        RoundStatisticsFormatter.backgroundLoad(
            comparison.rows().stream().flatMap(this::all).toList()));
    comparison.rows().forEach(row -> text.append(errors(row)));
    comparison.rows().forEach(row -> text.append(verdict(row)));
    return text.append(conclusion()).toString();
  }

  private Stream<BenchmarkRoundResult> all(CaseMeasurement row) {
    return Stream.concat(row.first().stream(), row.second().stream());
  }

  private Table table() {
    var table =
        new Table("ROW", "SIDE", "RATE", "NODES µs", "GENERATOR µs", "P50 ms", "P99 ms", "VERDICT");
    for (var row : comparison.rows()) {
      side(table, row.row(), "HEAD", row.first());
      side(table, "", comparison.commit(), row.second());
      ratios(table, row);
    }
    return table;
  }

  private static void side(
      Table table, Object row, String side, List<BenchmarkRoundResult> rounds) {
    if (rounds.isEmpty()) {
      table.row(row, side, "-", "-", "-", "-", "-", "");
      return;
    }
    table.row(
        row,
        side,
        RoundStatisticsFormatter.rate(rounds),
        nodes(rounds),
        "%.1f".formatted(MedianAndRange.of(rounds, BenchmarkRoundResult::clientCpu).median()),
        RoundStatisticsFormatter.millis(rounds, BenchmarkRoundResult::p50),
        RoundStatisticsFormatter.millis(rounds, BenchmarkRoundResult::p99),
        "");
  }

  private static String nodes(List<BenchmarkRoundResult> rounds) {
    var cpu = MedianAndRange.of(rounds, BenchmarkRoundResult::serverCpu);
    return "%.1f [%.1f to %.1f]".formatted(cpu.median(), cpu.min(), cpu.max());
  }

  private void ratios(Table table, CaseMeasurement row) {
    table.row(
        "",
        "ratio",
        ratio(row, BenchmarkRoundResult::opsPerSecond),
        ratio(row, BenchmarkRoundResult::serverCpu),
        "",
        ratio(row, BenchmarkRoundResult::p50),
        "",
        comparison.verdict(row).label());
  }

  private static String ratio(CaseMeasurement row, ToDoubleFunction<BenchmarkRoundResult> metric) {
    if (row.first().isEmpty() || row.second().isEmpty()) return "-";
    return "%.3f"
        .formatted(
            MedianAndRange.of(row.first(), metric).median()
                / MedianAndRange.of(row.second(), metric).median());
  }

  private String errors(CaseMeasurement row) {
    var headErrors = BenchmarkRoundResult.errors(row.first());
    var baselineErrors = BenchmarkRoundResult.errors(row.second());
    if (headErrors + baselineErrors == 0) return "";
    return "Errors in %s: HEAD %,d, %s %,d.\n"
        .formatted(row.row(), headErrors, comparison.commit(), baselineErrors);
  }

  private String verdict(CaseMeasurement row) {
    return switch (comparison.verdict(row)) {
      case RegressionVerdict.Passed _ -> "";
      case RegressionVerdict.Unclear it ->
          "Unclear: %s: %s, but the ranges overlap.\n"
              .formatted(row.row(), String.join(", ", it.details()));
      case RegressionVerdict.Regressed it ->
          "LOST: %s: %s.\n".formatted(row.row(), String.join(", ", it.details()));
      case RegressionVerdict.NotMeasured it ->
          "NOT MEASURED: %s, after %d and %d rounds: %s\n"
              .formatted(
                  row.row(), row.first().size(), row.second().size(), firstLine(it.details()));
    };
  }

  /**
   * Returns the first line of a failure message. The remaining lines quote node logs that were
   * already printed.
   */
  private static String firstLine(String reason) {
    return reason.lines().findFirst().orElse("");
  }

  private String conclusion() {
    if (comparison.isPartial()) return "PARTIAL: some rows could not be measured.\n";
    if (comparison.exitCode() == CommitComparison.EXIT_REGRESSED) return "";
    return "No regression: no metric is more than %s %% worse with non-overlapping ranges.\n"
        .formatted(comparison.threshold());
  }
}
