package io.quorate.server.warmup;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Reports whether the CPU load of the machine or container is high. The check uses hysteresis:
 * callers reduce their work under high load, so a single threshold would make the result oscillate.
 * The load is sampled at most once every {@value #INTERVAL_NANOS} ns. Not thread-safe.
 */
final class CpuLoadMonitor {
  /** The utilization of all CPUs, from 0 to 1, at which the load becomes high. */
  static final double HIGH = 0.8;

  /** The CPU utilization, from 0 to 1, below which a high load is considered to have ended. */
  static final double NO_LONGER_HIGH = 0.6;

  static final long INTERVAL_NANOS = 100_000_000;

  private final DoubleSupplier load;
  private final LongSupplier nanoTime;
  private long sampledNanos;
  private boolean high;

  public CpuLoadMonitor() {
    this(
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)::getCpuLoad,
        System::nanoTime);
  }

  /**
   * Creates an instance with the given load source and clock.
   *
   * @param load supplies the CPU utilization from 0 to 1; a negative value means unknown and does
   *     not count as high
   */
  CpuLoadMonitor(DoubleSupplier load, LongSupplier nanoTime) {
    this.load = load;
    this.nanoTime = nanoTime;
    this.sampledNanos = nanoTime.getAsLong() - INTERVAL_NANOS;
  }

  public boolean isHigh() {
    long now = nanoTime.getAsLong();
    if (now - sampledNanos >= INTERVAL_NANOS) {
      sampledNanos = now;
      high = load.getAsDouble() >= (high ? NO_LONGER_HIGH : HIGH);
    }
    return high;
  }
}
