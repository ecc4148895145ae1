package io.quorate.bench.compare;

import io.quorate.bench.turns.Round;
import io.quorate.bench.turns.RoundsText;
import io.quorate.bench.turns.RowMeasurement;
import io.quorate.bench.turns.Spread;
import io.quorate.harness.text.Table;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Formats a comparison as a text table, followed by a legend and notes. */
final class ComparisonText {
  private static final String LEGEND =
      """

      Values are medians [lowest to highest] of the rounds. RATE is operations per second. NODES and
      GENERATOR are the CPU time per operation of all three nodes and of the client. The ratio is
      HEAD's median divided by the baseline's; above 1, HEAD has a higher rate or takes longer.
      """;

  private final Comparison comparison;

  private ComparisonText(Comparison comparison) {
    this.comparison = comparison;
  }

  static String of(Comparison comparison) {
    return new ComparisonText(comparison).text();
  }

  private String text() {
    var text = new StringBuilder(table().toString()).append(LEGEND);
    text.append(RoundsText.backgroundLoad(comparison.rows().stream().flatMap(this::all).toList()));
    comparison.rows().forEach(row -> text.append(errors(row)));
    comparison.rows().forEach(row -> text.append(verdict(row)));
    return text.append(conclusion()).toString();
  }

  private Stream<Round> all(RowMeasurement row) {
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

  private static void side(Table table, Object row, String side, List<Round> rounds) {
    if (rounds.isEmpty()) {
      table.row(row, side, "-", "-", "-", "-", "-", "");
      return;
    }
    table.row(
        row,
        side,
        RoundsText.rate(rounds),
        nodes(rounds),
        "%.1f".formatted(Spread.of(rounds, Round::clientCpu).median()),
        RoundsText.millis(rounds, Round::p50),
        RoundsText.millis(rounds, Round::p99),
        "");
  }

  private static String nodes(List<Round> rounds) {
    var cpu = Spread.of(rounds, Round::serverCpu);
    return "%.1f [%.1f to %.1f]".formatted(cpu.median(), cpu.min(), cpu.max());
  }

  private void ratios(Table table, RowMeasurement row) {
    table.row(
        "",
        "ratio",
        ratio(row, Round::opsPerSecond),
        ratio(row, Round::serverCpu),
        "",
        ratio(row, Round::p50),
        "",
        comparison.verdict(row).label());
  }

  private static String ratio(RowMeasurement row, ToDoubleFunction<Round> metric) {
    if (row.first().isEmpty() || row.second().isEmpty()) return "-";
    return "%.3f"
        .formatted(
            Spread.of(row.first(), metric).median() / Spread.of(row.second(), metric).median());
  }

  private String errors(RowMeasurement row) {
    var headErrors = Round.errors(row.first());
    var baselineErrors = Round.errors(row.second());
    if (headErrors + baselineErrors == 0) return "";
    return "Errors in %s: HEAD %,d, %s %,d.\n"
        .formatted(row.row(), headErrors, comparison.commit(), baselineErrors);
  }

  private String verdict(RowMeasurement row) {
    return switch (comparison.verdict(row)) {
      case Verdict.Passed _ -> "";
      case Verdict.Unclear it ->
          "Unclear: %s: %s, but the ranges overlap.\n"
              .formatted(row.row(), String.join(", ", it.details()));
      case Verdict.Regressed it ->
          "LOST: %s: %s.\n".formatted(row.row(), String.join(", ", it.details()));
      case Verdict.NotMeasured it ->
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
    if (comparison.exitCode() == Comparison.EXIT_REGRESSED) return "";
    return "No regression: no metric is more than %s %% worse with non-overlapping ranges.\n"
        .formatted(comparison.threshold());
  }
}
