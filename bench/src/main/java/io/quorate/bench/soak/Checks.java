package io.quorate.bench.soak;

import io.quorate.json.Json;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Keeps the worst value of each figure that has a limit. A run continues after a missed limit, so
 * that it reports all of them. Thread-safe.
 */
final class Checks {
  private record Check(String name, double value, double limit, boolean isMinimum) {
    double excess() {
      return isMinimum ? limit - value : value - limit;
    }

    boolean passed() {
      return excess() <= 0;
    }
  }

  private final Map<String, Check> worst = new ConcurrentSkipListMap<>();

  void atMost(String name, double value, double limit) {
    add(new Check(name, value, limit, false));
  }

  void atLeast(String name, double value, double limit) {
    add(new Check(name, value, limit, true));
  }

  private void add(Check check) {
    worst.merge(check.name, check, (a, b) -> Double.compare(a.excess(), b.excess()) > 0 ? a : b);
  }

  /** Returns the names of the figures that missed their limits, or are not a number. */
  List<String> failed() {
    return worst.values().stream().filter(each -> !each.passed()).map(Check::name).toList();
  }

  void print() {
    for (var each : worst.values()) {
      System.out.printf(
          "%-56s %8.2f %s %5.2f%s%n",
          each.name,
          each.value,
          each.isMinimum ? ">=" : "<=",
          each.limit,
          each.passed() ? "" : "  FAILED");
    }
  }

  List<Json.Fields> json() {
    return worst.values().stream()
        .map(each ->
            Json.fields()
                .add("name", each.name)
                .add("value", each.value)
                .add(each.isMinimum ? "minimum" : "maximum", each.limit)
                .add("passed", each.passed()))
        .toList();
  }
}
