package io.quorate.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
import com.sun.management.VMOption;
import io.quorate.server.concurrent.NodeThreads;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Makes the heap's size follow the load, by changing the free ratios that G1 applies after each
 * marking cycle. No fixed ratios suit both a busy and an idle node. Used by one thread.
 */
final class HeapSizer {
  static final Duration INTERVAL = Duration.ofSeconds(10);

  /** The allocation per interval below which the load is light: about 500 puts per second. */
  static final long LIGHT_LOAD_BYTES = 200L << 20;

  /** The number of intervals with a light load after which the heap is trimmed for one more. */
  static final int QUIET_INTERVALS = 3;

  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";
  private static final String PERIOD = "G1PeriodicGCInterval";

  private record Policy(int minFreePercent, int maxFreePercent, int periodMs) {}

  /** G1 ignores the cost of concurrent marking, so it would keep the heap too small. */
  private static final Policy GROW = new Policy(75, 100, 0);

  private static final Policy JVM_DEFAULT = new Policy(40, 70, 0);

  /** Returns unused heap to the system, with periodic collections (JEP 346). */
  private static final Policy TRIM = new Policy(20, 40, 1000);

  private final HotSpotDiagnosticMXBean jvm;
  private Policy policy = JVM_DEFAULT;
  private long lastAllocatedBytes;
  private long trimmedHeapBytes;
  private int quietIntervals;

  HeapSizer(HotSpotDiagnosticMXBean jvm) {
    this.jvm = jvm;
  }

  /**
   * Starts sizing this process's heap, unless the operator has set one of the options or chosen
   * another collector.
   */
  static void start() {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    if (Boolean.parseBoolean(jvm.getVMOption("UseG1GC").getValue())
        && Stream.of(MIN_FREE, MAX_FREE, PERIOD)
            .allMatch(name -> jvm.getVMOption(name).getOrigin() == VMOption.Origin.DEFAULT)) {
      var sizer = new HeapSizer(jvm);
      var _ =
          NodeThreads.scheduler("quorate-heap-sizer")
              .scheduleWithFixedDelay(
                  () ->
                      sizer.poll(
                          ((ThreadMXBean) ManagementFactory.getThreadMXBean())
                              .getTotalThreadAllocatedBytes(),
                          Runtime.getRuntime().totalMemory()),
                  INTERVAL.toSeconds(),
                  INTERVAL.toSeconds(),
                  TimeUnit.SECONDS);
    }
  }

  /**
   * Must run once per {@link #INTERVAL}.
   *
   * @param allocatedBytes the size of all objects that were ever allocated
   * @param heapBytes the current size of the heap
   */
  void poll(long allocatedBytes, long heapBytes) {
    boolean light = allocatedBytes - lastAllocatedBytes < LIGHT_LOAD_BYTES;
    lastAllocatedBytes = allocatedBytes;
    quietIntervals = light ? Math.min(quietIntervals + 1, QUIET_INTERVALS) : 0;
    if (!light) {
      trimmedHeapBytes = 0;
      apply(GROW);
    } else if (policy.equals(TRIM)) {
      trimmedHeapBytes = heapBytes;
      apply(JVM_DEFAULT);
    } else if (quietIntervals == QUIET_INTERVALS) {
      apply(heapBytes > 1.5 * trimmedHeapBytes ? TRIM : JVM_DEFAULT);
    }
  }

  private void apply(Policy next) {
    if (!next.equals(policy)) {
      policy = next;
      // The minimum must not exceed the maximum at any time.
      jvm.setVMOption(MIN_FREE, "0");
      jvm.setVMOption(MAX_FREE, Integer.toString(next.maxFreePercent));
      jvm.setVMOption(MIN_FREE, Integer.toString(next.minFreePercent));
      jvm.setVMOption(PERIOD, Integer.toString(next.periodMs));
    }
  }
}
