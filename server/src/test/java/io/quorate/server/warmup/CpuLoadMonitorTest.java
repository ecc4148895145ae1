package io.quorate.server.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CpuLoadMonitorTest {
  private final AtomicLong now = new AtomicLong();
  private final AtomicInteger samples = new AtomicInteger();
  private double load;
  private final CpuLoadMonitor cpuLoad =
      new CpuLoadMonitor(
          () -> {
            samples.incrementAndGet();
            return load;
          },
          now::get);

  @Test
  void samplesAtMostOncePerInterval() {
    load = CpuLoadMonitor.HIGH;
    assertTrue(cpuLoad.isHigh());
    load = CpuLoadMonitor.NO_LONGER_HIGH - 0.1;
    now.addAndGet(CpuLoadMonitor.INTERVAL_NANOS - 1);
    assertTrue(cpuLoad.isHigh());
    assertEquals(1, samples.get());
    now.addAndGet(1);
    assertFalse(cpuLoad.isHigh());
    assertEquals(2, samples.get());
  }

  @Test
  void staysHighUntilTheLoadFallsBelowTheLowerThreshold() {
    for (double value : new double[] {CpuLoadMonitor.HIGH, CpuLoadMonitor.NO_LONGER_HIGH}) {
      load = value;
      assertTrue(cpuLoad.isHigh());
      now.addAndGet(CpuLoadMonitor.INTERVAL_NANOS);
    }
    load = CpuLoadMonitor.NO_LONGER_HIGH - 0.01;
    assertFalse(cpuLoad.isHigh());
    now.addAndGet(CpuLoadMonitor.INTERVAL_NANOS);
    load = CpuLoadMonitor.HIGH - 0.01;
    assertFalse(cpuLoad.isHigh());
  }

  @Test
  void unknownIsNotHigh() {
    load = -1;
    assertFalse(cpuLoad.isHigh());
  }
}
