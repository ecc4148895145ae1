package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  private static final long HEAP_BYTES = 64 << 20;

  private final HotSpotDiagnosticMXBean jvm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  private final List<String> original = options();
  private final HeapTrimmer trimmer = new HeapTrimmer(jvm);
  private long allocatedBytes;

  @Test
  void trimsOnceAfterEachLoadThatHasGrownTheHeap() {
    for (int load = 0; load < 2; load++) {
      for (int i = 0; i < 10; i++) {
        assertFalse(isTrimmingAfter(HeapTrimmer.LIGHT_LOAD_BYTES, 4 * HEAP_BYTES));
      }
      for (int i = 1; i < HeapTrimmer.QUIET_INTERVALS; i++) {
        assertFalse(isTrimmingAfter(0, 4 * HEAP_BYTES));
      }
      assertTrue(isTrimmingAfter(0, 4 * HEAP_BYTES));
      for (int i = 0; i < 10; i++) {
        assertFalse(isTrimmingAfter(0, HEAP_BYTES));
      }
    }
    assertEquals(original, options());
  }

  private boolean isTrimmingAfter(long allocated, long heapBytes) {
    allocatedBytes += allocated;
    trimmer.poll(allocatedBytes, heapBytes);
    return !options().equals(original);
  }

  private List<String> options() {
    return Stream.of("MinHeapFreeRatio", "MaxHeapFreeRatio", "G1PeriodicGCInterval")
        .map(name -> jvm.getVMOption(name).getValue())
        .toList();
  }
}
