package io.quorate.bench.measurement;

import java.util.List;
import java.util.function.ToDoubleFunction;

/** Formats statistics of benchmark rounds, such as the median throughput, for text reports. */
public final class RoundStatisticsFormatter {
  private RoundStatisticsFormatter() {}

  /**
   * Formats operations per second as the median and range, such as {@code 8,600 [8,400 to 8,700]}.
   */
  public static String rate(List<BenchmarkRoundResult> rounds) {
    var rate = MedianAndRange.of(rounds, BenchmarkRoundResult::opsPerSecond);
    return "%,.0f [%,.0f to %,.0f]".formatted(rate.median(), rate.min(), rate.max());
  }

  /** Formats the median of a metric in milliseconds, given its values in microseconds. */
  public static String millis(
      List<BenchmarkRoundResult> rounds, ToDoubleFunction<BenchmarkRoundResult> micros) {
    return "%.2f".formatted(MedianAndRange.of(rounds, micros).median() / 1e3);
  }

  /** Returns a line that reports the CPU usage of everything other than the measured store. */
  public static String backgroundLoad(List<BenchmarkRoundResult> rounds) {
    if (rounds.isEmpty()) return "";
    var idleStore = MedianAndRange.of(rounds, BenchmarkRoundResult::idleStoreCores);
    var rest = MedianAndRange.of(rounds, BenchmarkRoundResult::restCores);
    return ("Background load: the idle store used %.2f cores (max %.2f),"
            + " everything else %.2f (max %.2f).\n")
        .formatted(idleStore.median(), idleStore.max(), rest.median(), rest.max());
  }
}
