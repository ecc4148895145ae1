package io.quorate.bench.turns;

import java.util.List;
import java.util.function.ToDoubleFunction;

/** The median and range of one metric over several rounds. */
public record Spread(double median, double min, double max) {
  /** Computes the median and range of a metric. Requires at least one round. */
  public static Spread of(List<Round> rounds, ToDoubleFunction<Round> metric) {
    var sorted = rounds.stream().mapToDouble(metric).sorted().toArray();
    var half = sorted.length / 2;
    var median = sorted.length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
    return new Spread(median, sorted[0], sorted[sorted.length - 1]);
  }

  /** Returns whether the two ranges overlap. */
  public boolean overlaps(Spread other) {
    return min <= other.max && other.min <= max;
  }
}
