package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeapSizerTest {
  private static final long HEAP_BYTES = 64 << 20;

  private final HotSpotDiagnosticMXBean jvm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  private final List<String> original = options();
  private final HeapSizer sizer = new HeapSizer(jvm);
  private long allocatedBytes;

  @Test
  void growsUnderEachLoadAndTrimsOnceAfterIt() {
    var growing = List.of("75", "100", "0");
    for (int load = 0; load < 2; load++) {
      for (int i = 0; i < 10; i++) {
        assertEquals(growing, optionsAfter(HeapSizer.LIGHT_LOAD_BYTES, 4 * HEAP_BYTES));
      }
      for (int i = 1; i < HeapSizer.QUIET_INTERVALS; i++) {
        assertEquals(growing, optionsAfter(0, 4 * HEAP_BYTES));
      }
      assertEquals(List.of("20", "40", "1000"), optionsAfter(0, 4 * HEAP_BYTES));
      for (int i = 0; i < 10; i++) {
        assertEquals(original, optionsAfter(0, HEAP_BYTES));
      }
    }
  }

  private List<String> optionsAfter(long allocated, long heapBytes) {
    allocatedBytes += allocated;
    sizer.poll(allocatedBytes, heapBytes);
    return options();
  }

  private List<String> options() {
    return Stream.of("MinHeapFreeRatio", "MaxHeapFreeRatio", "G1PeriodicGCInterval")
        .map(name -> jvm.getVMOption(name).getValue())
        .toList();
  }
}
