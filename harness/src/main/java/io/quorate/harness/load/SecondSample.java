package io.quorate.harness.load;

import java.util.Optional;

/**
 * One second of a run.
 *
 * @param number from 1, the warm-up included
 * @param seconds how long it really was
 * @param operations that succeeded
 * @param latency empty when none succeeded
 */
public record SecondSample(
    int number,
    boolean warmUp,
    double seconds,
    long operations,
    long errors,
    long notSent,
    Optional<Latency> latency) {

  static SecondSample of(int number, boolean warmUp, Interval interval) {
    return new SecondSample(
        number,
        warmUp,
        interval.nanos() / 1e9,
        interval.operations(),
        interval.errors(),
        interval.notSent(),
        Latency.of(interval.latencies().put(), interval.latencies().get()));
  }

  public double opsPerSecond() {
    return seconds > 0 ? operations / seconds : 0;
  }
}
