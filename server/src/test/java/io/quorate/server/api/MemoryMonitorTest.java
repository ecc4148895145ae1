package io.quorate.server.api;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class MemoryMonitorTest {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private final MemoryMonitor monitor = new MemoryMonitor();

  @Test
  void reportsNoPressureWithinTheLimits() {
    assertFalse(monitor.isUnderPressure());
    monitor.enable(UNLIMITED, UNLIMITED, UNLIMITED);
    assertFalse(monitor.isUnderPressure());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void reportsPressureAboveTheResidentLimit() {
    monitor.enable(UNLIMITED, MemoryMonitor.residentBytes() / 2, UNLIMITED);
    assertTrue(monitor.isUnderPressure());
  }
}
