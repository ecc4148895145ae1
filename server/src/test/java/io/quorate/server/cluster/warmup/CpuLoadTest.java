package io.quorate.server.cluster.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CpuLoadTest {
  private final AtomicLong now = new AtomicLong();
  private final AtomicInteger samples = new AtomicInteger();
  private double load;
  private final CpuLoad cpuLoad =
      new CpuLoad(
          () -> {
            samples.incrementAndGet();
            return load;
          },
          now::get);

  @Test
  void samplesAtMostOncePerInterval() {
    load = CpuLoad.HIGH;
    assertTrue(cpuLoad.isHigh());
    load = CpuLoad.NO_LONGER_HIGH - 0.1;
    now.addAndGet(CpuLoad.INTERVAL_NANOS - 1);
    assertTrue(cpuLoad.isHigh());
    assertEquals(1, samples.get());
    now.addAndGet(1);
    assertFalse(cpuLoad.isHigh());
    assertEquals(2, samples.get());
  }

  @Test
  void staysHighUntilTheLoadFallsBelowTheLowerThreshold() {
    for (double value : new double[] {CpuLoad.HIGH, CpuLoad.NO_LONGER_HIGH}) {
      load = value;
      assertTrue(cpuLoad.isHigh());
      now.addAndGet(CpuLoad.INTERVAL_NANOS);
    }
    load = CpuLoad.NO_LONGER_HIGH - 0.01;
    assertFalse(cpuLoad.isHigh());
    now.addAndGet(CpuLoad.INTERVAL_NANOS);
    load = CpuLoad.HIGH - 0.01;
    assertFalse(cpuLoad.isHigh());
  }

  @Test
  void unknownIsNotHigh() {
    load = -1;
    assertFalse(cpuLoad.isHigh());
  }
}
