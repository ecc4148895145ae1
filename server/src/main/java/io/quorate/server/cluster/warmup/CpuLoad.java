package io.quorate.server.cluster.warmup;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Whether the machine's processors, or the container's, have little left. What is done about it
 * lowers the load, so it counts as high until it falls well below. Looked at every {@value
 * #INTERVAL_NANOS} ns at most. For one thread.
 */
final class CpuLoad {
  /** Of all processors, 0 to 1. */
  static final double HIGH = 0.8;

  /** Below it the load is high no more. */
  static final double NO_LONGER_HIGH = 0.6;

  static final long INTERVAL_NANOS = 100_000_000;

  private final DoubleSupplier load;
  private final LongSupplier nanoTime;
  private long lookedNanos;
  private boolean high;

  public CpuLoad() {
    this(
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)::getCpuLoad,
        System::nanoTime);
  }

  /**
   * @param load 0 to 1; below 0 = unknown, which is not high
   */
  CpuLoad(DoubleSupplier load, LongSupplier nanoTime) {
    this.load = load;
    this.nanoTime = nanoTime;
    this.lookedNanos = nanoTime.getAsLong() - INTERVAL_NANOS;
  }

  public boolean isHigh() {
    long now = nanoTime.getAsLong();
    if (now - lookedNanos >= INTERVAL_NANOS) {
      lookedNanos = now;
      high = load.getAsDouble() >= (high ? NO_LONGER_HIGH : HIGH);
    }
    return high;
  }
}
