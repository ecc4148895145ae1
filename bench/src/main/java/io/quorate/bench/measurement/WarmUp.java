package io.quorate.bench.measurement;

import io.quorate.json.Json;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides when a warm-up ends, from the rate in each of its intervals. It lasts for a minimum time,
 * because the rate of a JVM pauses between rises, and then until the rate has stopped rising, but
 * the extension is limited to the minimum time and to 90 s. Not thread-safe.
 */
public final class WarmUp {
  public static final int DEFAULT_SECONDS = 90;
  public static final int INTERVAL_SECONDS = 10;

  /** The factor by which the last third of the intervals must exceed the previous one to rise. */
  private static final double MIN_RISE = 1.03;

  private static final int MAX_EXTRA_INTERVALS = 9;

  private final int minIntervals;
  private final List<Double> rates = new ArrayList<>();

  public WarmUp(int minSeconds) {
    minIntervals = Math.ceilDiv(minSeconds, INTERVAL_SECONDS);
  }

  /** Records the rate of the next interval. */
  public void add(double rate) {
    rates.add(rate);
  }

  public boolean isDone() {
    return rates.size()
        >= minIntervals + (isRising() ? Math.min(minIntervals, MAX_EXTRA_INTERVALS) : 0);
  }

  public boolean isRising() {
    var end = rates.size();
    var third = Math.max(1, end / 3);
    return end > 1 && sum(end - third, end) > MIN_RISE * sum(end - 2 * third, end - third);
  }

  /** Returns the mean rate in the last third of the intervals. Requires at least one. */
  public double finalRate() {
    var third = Math.max(1, rates.size() / 3);
    return sum(rates.size() - third, rates.size()) / third;
  }

  private double sum(int from, int to) {
    return rates.subList(from, to).stream().mapToDouble(Double::doubleValue).sum();
  }

  public Json.Fields json() {
    return Json.fields()
        .add("interval_seconds", INTERVAL_SECONDS)
        .add("rates", rates.stream().map(Math::round).toList())
        .add("still_rising", isRising());
  }

  @Override
  public String toString() {
    return rates.stream().map(Math::round).toList() + (isRising() ? ", STILL RISING" : "");
  }
}
