package io.quorate.server.api;

import com.google.common.base.Suppliers;
import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Detects memory pressure: the process is close to its memory budget, or has almost exhausted its
 * heap or its direct memory. It has no thread and samples on demand, so an idle node pays nothing.
 * Thread-safe.
 */
public final class MemoryMonitor {
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(100);

  /** The fraction of the heap or of direct memory above which the node is under pressure. */
  private static final double FULL = 0.85;

  private volatile long budgetBytes;
  private volatile Supplier<Boolean> pressure = () -> false;

  /**
   * Starts to report pressure. Only a node that owns its process may call this method.
   *
   * @param maxResidentBytes the anonymous resident memory above which the node is under pressure
   */
  public void enable(long budgetBytes, long maxResidentBytes) {
    long maxDirectBytes = maxDirectBytes();
    this.budgetBytes = budgetBytes;
    pressure =
        Suppliers.memoizeWithExpiration(
            () ->
                residentBytes() > maxResidentBytes
                    || directBytes() > FULL * maxDirectBytes
                    || ManagementFactory.getMemoryPoolMXBeans().stream()
                        .anyMatch(MemoryMonitor::isFullAfterCollection),
            SAMPLE_INTERVAL);
  }

  /** Returns the memory budget in bytes, or 0 if the monitor is not enabled. */
  public long budgetBytes() {
    return budgetBytes;
  }

  /** Returns whether the process was under memory pressure at most 100 ms ago. */
  public boolean isUnderPressure() {
    return pressure.get();
  }

  /**
   * Returns the anonymous resident memory of this process in bytes, or 0 if the system does not
   * report it. Mapped files are excluded, because the kernel can reclaim them.
   */
  public static long residentBytes() {
    try {
      for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
        if (line.startsWith("RssAnon:")) {
          return Long.parseLong(line.replaceAll("\\D", "")) << 10;
        }
      }
      return 0;
    } catch (IOException e) {
      return 0;
    }
  }

  /** Returns the JVM's limit on direct memory in bytes, which defaults to the heap size. */
  public static long maxDirectBytes() {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    long configured = Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
    return configured == 0 ? Runtime.getRuntime().maxMemory() : configured;
  }

  private static long directBytes() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .filter(pool -> pool.getName().equals("direct"))
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }

  private static boolean isFullAfterCollection(MemoryPoolMXBean pool) {
    // Of the heap's pools, only the old generation supports a usage threshold.
    if (pool.getType() != MemoryType.HEAP || !pool.isUsageThresholdSupported()) {
      return false;
    }
    MemoryUsage now = pool.getUsage();
    MemoryUsage collected = pool.getCollectionUsage();
    return collected != null
        && now.getMax() > 0
        && Math.min(now.getUsed(), collected.getUsed()) > FULL * now.getMax();
  }
}
