package io.quorate.server.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The split of {@code memory.budget} among the parts of a node. {@link HeapShare} divides the heap
 * further. All sizes are in bytes. See docs/development/design/runtime.md.
 */
public record MemoryBudget(
    long totalBytes,
    long heapBytes,
    long memtableBytes,
    long blockCacheBytes,
    long recordCacheBytes,
    long headerTableBytes) {
  private static final long MIB = 1L << 20;

  /** The smallest budget with which a node starts. */
  public static final long MIN_BYTES = 512 * MIB;

  /** A limit that keeps compressed object pointers. */
  private static final long MAX_HEAP_BYTES = 16L << 30;

  /** Returns the split of the resolved settings, or empty if the node has no budget. */
  static Optional<MemoryBudget> of(ResolvedSettings settings, ProcessMemory process) {
    long total = settings.get(NodeSettings.MEMORY_BUDGET);
    return total == 0
        ? Optional.empty()
        : Optional.of(
            new MemoryBudget(
                total,
                process.heapBytes(total),
                settings.get(StorageSettings.MEMTABLE),
                settings.get(StorageSettings.BLOCK_CACHE),
                settings.get(StorageSettings.RECORD_CACHE),
                settings.get(StorageSettings.HEADER_TABLE)));
  }

  static long defaultHeap(long total) {
    return Math.min(32 * MIB + fraction(total, 4), MAX_HEAP_BYTES);
  }

  static long defaultMemtable(long total, long preset) {
    return Math.min(fraction(total, 32), preset);
  }

  static long defaultFlushBytes(long total, long preset) {
    return Math.min(fraction(total, 64), preset);
  }

  static long defaultBlockCache(long total) {
    return fraction(total - 384 * MIB, 8);
  }

  /** The limit keeps the cache's index, which is on the heap, small. */
  static long defaultRecordCache(long total) {
    return Math.min(fraction(total - 256 * MIB, 32), 1024 * MIB);
  }

  /** The upper limit keeps the table's directory, which is on the heap, small. */
  static long defaultHeaderTable(long total) {
    return Math.clamp(fraction(total - 512 * MIB, 4), 16 * MIB, 16_384 * MIB);
  }

  static long defaultLogSegment(long total, long preset) {
    return Math.min(fraction(total, 128), preset);
  }

  /** Divides a size, and rounds the result down to a multiple of 1 MiB. */
  private static long fraction(long bytes, int divisor) {
    return bytes / divisor / MIB * MIB;
  }

  /** Returns the heap for closed Raft log segments, given the size that the preset asks for. */
  long logCacheBytes(long preset) {
    return Math.min(fraction(totalBytes, 64), preset);
  }

  /** Returns the size of each part that uses anonymous memory, by name. */
  Map<String, Long> shares() {
    Map<String, Long> shares = new LinkedHashMap<>();
    shares.put("heap", heapBytes);
    // Direct memory for replies (a quarter of the heap size) and requests (an eighth).
    shares.put("network_buffers", fraction(3 * heapBytes, 8));
    // RocksDB fills new memtables while it flushes the full ones.
    shares.put("memtables", 2 * memtableBytes);
    shares.put("block_cache", blockCacheBytes);
    shares.put("record_cache", recordCacheBytes);
    shares.put("header_table", headerTableBytes);
    // Classes, compiled code, thread stacks, and the memory of the compilers and the collector.
    shares.put("jvm_overhead", 144 * MIB + fraction(totalBytes, 32));
    return shares;
  }

  /** Returns the sum of all shares. The rest of the budget is left to the kernel's page cache. */
  long assignedBytes() {
    return shares().values().stream().mapToLong(Long::longValue).sum();
  }

  /** Returns the most anonymous memory that the node should use, which is 90% of the budget. */
  public long usableBytes() {
    return fraction(9 * totalBytes, 10);
  }

  /**
   * Returns the limit on direct memory. It is well above the expected use, because reaching it is a
   * fatal error.
   */
  public long maxDirectBytes() {
    return heapBytes + 2 * recordCacheBytes;
  }

  /** Returns the JVM options that implement this budget, except sizes that the operator has set. */
  public List<String> jvmOptions(ProcessMemory process) {
    List<String> options = new ArrayList<>();
    if (!process.hasFixedHeap()) {
      options.add("-Xmx" + heapBytes / MIB + "m");
      if (!process.hasInitialHeap()) {
        // In a smaller initial heap, G1 would start to mark after every young collection.
        options.add("-XX:InitialHeapSize=96m");
        options.add("-XX:MinHeapSize=32m");
      }
      options.add("-XX:MaxDirectMemorySize=" + maxDirectBytes() / MIB + "m");
      options.add("-D" + ProcessMemory.SIZED_PROPERTY + "=true");
    }
    // glibc keeps the memory that RocksDB and the JIT compilers have freed until it is trimmed.
    options.add("-XX:TrimNativeHeapInterval=5000");
    return options;
  }
}
