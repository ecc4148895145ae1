package io.quorate.server.cluster.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CpuLoadTest {
  private final AtomicLong now = new AtomicLong();
  private final AtomicInteger looks = new AtomicInteger();
  private double load;
  private final CpuLoad processors =
      new CpuLoad(
          () -> {
            looks.incrementAndGet();
            return load;
          },
          now::get);

  @Test
  void itIsLookedAtNowAndThen() {
    load = CpuLoad.HIGH;
    assertTrue(processors.isHigh());
    load = CpuLoad.NO_LONGER_HIGH - 0.1;
    now.addAndGet(CpuLoad.INTERVAL_NANOS - 1);
    assertTrue(processors.isHigh());
    assertEquals(1, looks.get());
    now.addAndGet(1);
    assertFalse(processors.isHigh());
    assertEquals(2, looks.get());
  }

  @Test
  void itStaysHighUntilItIsWellBelow() {
    for (double each : new double[] {CpuLoad.HIGH, CpuLoad.NO_LONGER_HIGH}) {
      load = each;
      assertTrue(processors.isHigh());
      now.addAndGet(CpuLoad.INTERVAL_NANOS);
    }
    load = CpuLoad.NO_LONGER_HIGH - 0.01;
    assertFalse(processors.isHigh());
    now.addAndGet(CpuLoad.INTERVAL_NANOS);
    load = CpuLoad.HIGH - 0.01;
    assertFalse(processors.isHigh());
  }

  @Test
  void unknownIsNotHigh() {
    load = -1;
    assertFalse(processors.isHigh());
  }
}
