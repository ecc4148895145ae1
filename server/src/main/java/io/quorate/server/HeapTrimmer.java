package io.quorate.server;

import com.google.common.collect.ImmutableMap;
import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
import com.sun.management.VMOption;
import io.quorate.server.concurrent.NodeThreads;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Returns unused heap to the system when a load has ended, by letting G1 run a few periodic
 * collections (JEP 346) with low free ratios. Permanent options would shrink the heap under load
 * too, and keep an idle node collecting. Used by one thread.
 */
final class HeapTrimmer {
  static final Duration INTERVAL = Duration.ofSeconds(10);

  /** The allocation per interval below which the load is light: about 500 puts per second. */
  static final long LIGHT_LOAD_BYTES = 200L << 20;

  /** The number of intervals with a light load after which the heap is trimmed for one more. */
  static final int QUIET_INTERVALS = 3;

  /**
   * In the order in which they can be set, because the minimum ratio must not exceed the maximum.
   */
  private static final ImmutableMap<String, String> OPTIONS =
      ImmutableMap.of(
          "MinHeapFreeRatio", "20", "MaxHeapFreeRatio", "40", "G1PeriodicGCInterval", "1000");

  private final HotSpotDiagnosticMXBean jvm;
  private final List<VMOption> defaults;
  private long lastAllocatedBytes;
  private long trimmedHeapBytes;
  private int quietIntervals;
  private boolean trimming;

  HeapTrimmer(HotSpotDiagnosticMXBean jvm) {
    this.jvm = jvm;
    this.defaults = OPTIONS.keySet().stream().map(jvm::getVMOption).toList();
  }

  /** Starts trimming this process's heap, unless the operator has set one of the options. */
  static void start() {
    var trimmer =
        new HeapTrimmer(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class));
    if (trimmer.defaults.stream().allMatch(it -> it.getOrigin() == VMOption.Origin.DEFAULT)) {
      var _ =
          NodeThreads.scheduler("quorate-heap-trimmer")
              .scheduleWithFixedDelay(
                  () ->
                      trimmer.poll(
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
    if (trimming) {
      trimming = false;
      trimmedHeapBytes = light ? heapBytes : 0;
      defaults.reversed().forEach(option -> jvm.setVMOption(option.getName(), option.getValue()));
    } else if (quietIntervals == QUIET_INTERVALS && heapBytes > 1.5 * trimmedHeapBytes) {
      trimming = true;
      OPTIONS.forEach(jvm::setVMOption);
    }
  }
}
