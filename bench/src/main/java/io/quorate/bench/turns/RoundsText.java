package io.quorate.bench.turns;

import java.util.List;
import java.util.function.ToDoubleFunction;

/** Formats statistics of benchmark rounds, such as the median throughput, for text reports. */
public final class RoundsText {
  private RoundsText() {}

  /**
   * Formats operations per second as the median and range, such as {@code 8,600 [8,400 to 8,700]}.
   */
  public static String rate(List<RoundResult> rounds) {
    var rate = MedianAndRange.of(rounds, RoundResult::opsPerSecond);
    return "%,.0f [%,.0f to %,.0f]".formatted(rate.median(), rate.min(), rate.max());
  }

  /** Formats the median of a metric in milliseconds, given its values in microseconds. */
  public static String millis(List<RoundResult> rounds, ToDoubleFunction<RoundResult> micros) {
    return "%.2f".formatted(MedianAndRange.of(rounds, micros).median() / 1e3);
  }

  /** Returns a line that reports the CPU usage of everything other than the measured store. */
  public static String backgroundLoad(List<RoundResult> rounds) {
    if (rounds.isEmpty()) return "";
    var idleStore = MedianAndRange.of(rounds, RoundResult::idleStoreCores);
    var rest = MedianAndRange.of(rounds, RoundResult::restCores);
    return ("Background load: the idle store used %.2f cores (max %.2f),"
            + " everything else %.2f (max %.2f).\n")
        .formatted(idleStore.median(), idleStore.max(), rest.median(), rest.max());
  }
}
