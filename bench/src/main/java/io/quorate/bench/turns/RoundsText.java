package io.quorate.bench.turns;

import java.util.List;
import java.util.function.ToDoubleFunction;

/** Formats statistics over rounds for text reports. */
public final class RoundsText {
  private RoundsText() {}

  /**
   * Formats operations per second as the median and range, such as {@code 8,600 [8,400 to 8,700]}.
   */
  public static String rate(List<Round> rounds) {
    var rate = Spread.of(rounds, Round::opsPerSecond);
    return "%,.0f [%,.0f to %,.0f]".formatted(rate.median(), rate.min(), rate.max());
  }

  /** Formats the median of a metric in milliseconds, given its values in microseconds. */
  public static String millis(List<Round> rounds, ToDoubleFunction<Round> micros) {
    return "%.2f".formatted(Spread.of(rounds, micros).median() / 1e3);
  }

  /** Returns a line that reports the CPU usage of everything other than the measured store. */
  public static String backgroundLoad(List<Round> rounds) {
    if (rounds.isEmpty()) return "";
    var idleStore = Spread.of(rounds, Round::idleStoreCores);
    var rest = Spread.of(rounds, Round::restCores);
    return ("Background load: the idle store used %.2f cores (max %.2f),"
            + " everything else %.2f (max %.2f).\n")
        .formatted(idleStore.median(), idleStore.max(), rest.median(), rest.max());
  }
}
