package io.quorate.bench.measurement;

import java.util.List;
import java.util.function.ToDoubleFunction;

/** The median and range of one metric over several rounds. */
public record MedianAndRange(double median, double min, double max) {
  /** Computes the median and range of a metric. Requires at least one round. */
  public static <T> MedianAndRange of(List<T> rounds, ToDoubleFunction<T> metric) {
    var sorted = rounds.stream().mapToDouble(metric).sorted().toArray();
    var half = sorted.length / 2;
    var median = sorted.length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
    return new MedianAndRange(median, sorted[0], sorted[sorted.length - 1]);
  }

  /** Formats the values as integers, such as {@code 8,600 [8,400 to 8,700]}. */
  public String text() {
    return "%,.0f [%,.0f to %,.0f]".formatted(median, min, max);
  }
}
