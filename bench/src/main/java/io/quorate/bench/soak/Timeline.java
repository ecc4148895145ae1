package io.quorate.bench.soak;

import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.json.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The per-minute values of a soak test, and the check that they do not grow. The first quarter of
 * the test is the warm-up, the second is the baseline, and the last is compared with the baseline.
 * Minute 1 is the first. Not thread-safe.
 */
final class Timeline {
  private static final double MAX_GROWTH = 1.3;

  /** The medians of one series in the baseline and in the last quarter. */
  record Growth(String series, double baseline, double last) {
    double ratio() {
      return last / baseline;
    }
  }

  private final Map<String, List<Double>> series = new LinkedHashMap<>();
  private int minutes;

  /** Adds the values of the next minute. Every minute must have the same series. */
  void add(Map<String, Double> values) {
    minutes++;
    values.forEach(
        (name, value) -> series.computeIfAbsent(name, _ -> new ArrayList<>()).add(value));
  }

  /** Adds the growth of every series to the checks, except for the noisy 99th percentiles. */
  void check(Checks checks) {
    growth().stream()
        .filter(each -> !each.series().startsWith("p99"))
        .forEach(each -> checks.atMost("growth of " + each.series(), each.ratio(), MAX_GROWTH));
  }

  List<Growth> growth() {
    var quarter = minutes / 4;
    return series.entrySet().stream()
        .map(each ->
            new Growth(
                each.getKey(),
                median(each.getValue(), quarter, 2 * quarter),
                median(each.getValue(), minutes - quarter, minutes)))
        .toList();
  }

  /** Returns the median of the minutes after {@code from}, up to and including {@code to}. */
  private static double median(List<Double> values, int from, int to) {
    return MedianAndRange.of(values.subList(from, to), value -> value).median();
  }

  Json.Fields json() {
    return Json.fields().add("series", series);
  }
}
