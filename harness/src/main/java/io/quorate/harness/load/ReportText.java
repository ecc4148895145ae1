package io.quorate.harness.load;

import io.quorate.harness.text.Table;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Renders a load test report as human-readable text. */
public final class ReportText {
  private ReportText() {}

  /** Returns the results table, followed by a line for each kind of problem that occurred. */
  public static String of(LoadReport report) {
    var text = new StringBuilder(table(report).toString());
    if (report.errors() > 0) {
      text.append(
          "errors: %,d (%s), including %,d puts with unknown outcome\n"
              .formatted(report.errors(), codes(report), report.unknown()));
    }
    if (report.notSent() > 0) {
      text.append(
          "not sent: %,d (too many operations were outstanding, or the generator fell behind)\n"
              .formatted(report.notSent()));
    }
    if (report.unfinished() > 0) {
      text.append("unfinished: %,d (no response received)\n".formatted(report.unfinished()));
    }
    if (report.partial()) text.append(partial(report)).append('\n');
    return text.toString();
  }

  private static Table table(LoadReport report) {
    var table =
        new Table(
            "OPERATION", "COUNT", "PER SECOND", "MIN", "MEAN", "P50", "P90", "P99", "P99.9", "MAX");
    for (var kind : report.kinds()) {
      row(
          table,
          kind.toString(),
          report.operations(kind),
          report.opsPerSecond(kind),
          report.latency(kind));
    }
    if (report.kinds().size() > 1) {
      row(table, "all", report.operations(), report.opsPerSecond(), report.latency());
    }
    return table;
  }

  private static void row(
      Table table, String name, long count, double perSecond, Optional<LatencySummary> latency) {
    table.row(
        name,
        "%,d".formatted(count),
        "%,.0f".formatted(perSecond),
        text(latency, LatencySummary::min),
        text(latency, each -> Math.round(each.mean())),
        text(latency, LatencySummary::p50),
        text(latency, LatencySummary::p90),
        text(latency, LatencySummary::p99),
        text(latency, LatencySummary::p999),
        text(latency, LatencySummary::max));
  }

  private static String codes(LoadReport report) {
    return report.errorsByCode().entrySet().stream()
        .map(each -> "%s %,d".formatted(each.getKey(), each.getValue()))
        .collect(Collectors.joining(", "));
  }

  private static String partial(LoadReport report) {
    var reason =
        switch (report.result()) {
          case INTERRUPTED -> "interrupted";
          case UNRESPONSIVE -> "the store stopped responding or returned only errors";
          case DONE -> throw new IllegalArgumentException("the report is not partial");
        };
    return "PARTIAL: %s; results cover %.1f s%s"
        .formatted(reason, report.seconds(), report.warmUpOnly() ? " of the warm-up" : "");
  }

  /** Returns a progress line for one completed second. */
  public static String progress(PerSecondSample second) {
    return "%4d s  %,9.0f/s  p50 %s  p99 %s  max %s%s%s"
        .formatted(
            second.number(),
            second.opsPerSecond(),
            text(second.latency(), LatencySummary::p50),
            text(second.latency(), LatencySummary::p99),
            text(second.latency(), LatencySummary::max),
            second.errors() > 0 ? "  errors %,d".formatted(second.errors()) : "",
            second.warmUp() ? "  (warm-up)" : "");
  }

  private static String text(
      Optional<LatencySummary> latency, ToLongFunction<LatencySummary> part) {
    return latency.isEmpty() ? "-" : text(part.applyAsLong(latency.get()));
  }

  private static String text(long nanos) {
    if (nanos < 1_000_000) return Math.round(nanos / 1e3) + " µs";
    if (nanos < 1_000_000_000) return String.format(Locale.ROOT, "%.2f ms", nanos / 1e6);
    return String.format(Locale.ROOT, "%.2f s", nanos / 1e9);
  }
}
