package io.quorate.bench.soak;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the workloads of a mix in proportion. Each workload has a position in a common schedule,
 * and a <em>speed</em> is the number of seconds of that schedule that pass in one second.
 * Thread-safe.
 */
final class Pacer {
  /** The initial speed, at which all workloads run as fast as the slowest one can. */
  static final double UNLIMITED = 0;

  /** How far a workload may be ahead of the slowest one at an unlimited speed. */
  private static final Duration MAX_LEAD = Duration.ofSeconds(5);

  private final long[] positionsNanos;
  private double speed;
  private long beganNanos;
  private boolean stopped;

  Pacer(int workloads) {
    positionsNanos = new long[workloads];
  }

  /** Restarts the schedule at the given speed. A workload that falls behind will catch up. */
  synchronized void setSpeed(double speed) {
    this.speed = speed;
    beganNanos = System.nanoTime();
    Arrays.fill(positionsNanos, 0);
    notifyAll();
  }

  /**
   * Advances a workload's position, and blocks until that position is due.
   *
   * @return false if the pacer was stopped
   */
  synchronized boolean advance(int workload, long nanos) throws InterruptedException {
    positionsNanos[workload] += nanos;
    if (speed == UNLIMITED) notifyAll();
    while (!stopped) {
      if (speed == UNLIMITED) {
        if (positionsNanos[workload] - slowestNanos() <= MAX_LEAD.toNanos()) return true;
        wait();
      } else {
        var remaining = beganNanos + (long) (positionsNanos[workload] / speed) - System.nanoTime();
        if (remaining <= 0) return true;
        TimeUnit.NANOSECONDS.timedWait(this, remaining);
      }
    }
    return false;
  }

  /** Returns the position that all workloads have reached. */
  synchronized long slowestNanos() {
    return Arrays.stream(positionsNanos).min().orElseThrow();
  }

  synchronized void stop() {
    stopped = true;
    notifyAll();
  }
}
