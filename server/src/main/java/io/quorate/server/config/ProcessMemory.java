package io.quorate.server.config;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The inputs of the {@link MemoryBudget} that come from the machine and the JVM rather than from
 * the configuration.
 */
public final class ProcessMemory {
  /** Provides no default budget, as for a node that does not own its process. */
  public static final ProcessMemory UNKNOWN =
      new ProcessMemory(Optional.empty(), Optional.empty(), 0, OptionalLong::empty);

  /** The system property that is true if the launcher derived the heap size from the budget. */
  static final String SIZED_PROPERTY = "quorate.heapFromBudget";

  private static final long MIB = 1L << 20;
  private static final long MAX_MACHINE_SHARE = 4096 * MIB;

  private final Optional<RawSettingValue> defaultBudget;
  private final long initialHeapBytes;
  // Lazy, because a node that has no budget would load JMX only for these values.
  private final Optional<LongSupplier> heapBytes;
  private final Supplier<OptionalLong> containerLimit;

  ProcessMemory(
      Optional<RawSettingValue> defaultBudget,
      Optional<LongSupplier> heapBytes,
      long initialHeapBytes,
      Supplier<OptionalLong> containerLimit) {
    this.defaultBudget = defaultBudget;
    this.heapBytes = heapBytes;
    this.initialHeapBytes = initialHeapBytes;
    this.containerLimit = containerLimit;
  }

  /** Describes the running server. It has a default budget only if the launcher sized its heap. */
  public static ProcessMemory ofThisProcess() {
    return Boolean.getBoolean(SIZED_PROPERTY)
        ? withDerivedHeap(new HeapOptions(System.getenv()))
        : withFixedHeap(ProcessMemory::maxHeapBytes);
  }

  /** Describes a server that the launcher would start here with the given environment variables. */
  public static ProcessMemory ofLauncher(Map<String, String> environment) {
    var options = new HeapOptions(environment);
    return options.setsMaximum()
        ? withFixedHeap(() -> options.maxBytes(ProcessMemory::availableBytes))
        : withDerivedHeap(options);
  }

  private static ProcessMemory withDerivedHeap(HeapOptions options) {
    return new ProcessMemory(
        Optional.of(detectBudget()),
        Optional.empty(),
        Math.ceilDiv(options.initialBytes(), MIB) * MIB,
        ProcessMemory::detectLimit);
  }

  private static ProcessMemory withFixedHeap(LongSupplier heapBytes) {
    return new ProcessMemory(
        Optional.empty(), Optional.of(heapBytes), 0, ProcessMemory::detectLimit);
  }

  /** Returns whether the operator has chosen the maximum heap size. */
  public boolean hasFixedHeap() {
    return heapBytes.isPresent();
  }

  /**
   * Returns the JVM options of a server whose configuration is invalid. With them, the server
   * derives the same default budget as the launcher, and reports the same problems.
   */
  public List<String> unsizedOptions() {
    long heapMib = heapBytes(MemoryBudget.MIN_BYTES) / MIB;
    return List.of("-Xmx" + heapMib + "m", "-D" + SIZED_PROPERTY + "=true");
  }

  boolean hasInitialHeap() {
    return initialHeapBytes > 0;
  }

  Optional<RawSettingValue> defaultBudget() {
    return defaultBudget;
  }

  /**
   * Returns the maximum heap size under a budget. A derived size is at least the operator's {@code
   * -Xms}, because the JVM would not start otherwise.
   */
  long heapBytes(long budgetBytes) {
    return heapBytes
        .map(LongSupplier::getAsLong)
        .orElse(Math.max(MemoryBudget.defaultHeap(budgetBytes), initialHeapBytes));
  }

  /** Returns the memory limit of the process's cgroup in bytes, or empty if there is none. */
  OptionalLong containerLimit() {
    return containerLimit.get();
  }

  private static OptionalLong detectLimit() {
    long available = availableBytes();
    return available < machineBytes().orElse(available)
        ? OptionalLong.of(available)
        : OptionalLong.empty();
  }

  /** Returns the cgroup's limit if there is one, and otherwise the machine's memory. */
  private static long availableBytes() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  }

  private static RawSettingValue detectBudget() {
    long available = availableBytes();
    return defaultBudget(available, machineBytes().orElse(available));
  }

  static RawSettingValue defaultBudget(long availableBytes, long machineBytes) {
    boolean isLimited = availableBytes < machineBytes;
    long share = Math.clamp(machineBytes / 4, MemoryBudget.MIN_BYTES, MAX_MACHINE_SHARE);
    // ConfigValidator reports a limit that is below the minimum.
    long bytes =
        isLimited
            ? Math.max(availableBytes, MemoryBudget.MIN_BYTES)
            : Math.min(share, machineBytes);
    return new RawSettingValue(
        NodeSettings.MEMORY_BUDGET.name(),
        UnitParser.print(bytes / MIB * MIB),
        new SettingSource(isLimited ? "container limit" : "share of the machine"));
  }

  private static OptionalLong machineBytes() {
    try (var lines = Files.lines(Path.of("/proc/meminfo"))) {
      return lines
          .filter(line -> line.startsWith("MemTotal:"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
          .findFirst();
    } catch (IOException e) {
      // Only Linux has this file, and only Linux has container limits.
      return OptionalLong.empty();
    }
  }

  private static long maxHeapBytes() {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    return Long.parseLong(jvm.getVMOption("MaxHeapSize").getValue());
  }
}
