package io.quorate.bench.measurement;

import io.quorate.chaos.cluster.ClusterNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Measures the memory and disk use of nodes from outside their processes. */
public final class ResourceUsage {
  public static final double MIB = 1 << 20;

  /**
   * The period over which CPU usage is averaged. It is longer than the pauses in background
   * indexing, so that a pause is not mistaken for completion.
   */
  private static final Duration IDLE_WINDOW = Duration.ofSeconds(8);

  /** The CPU usage below which a cluster counts as idle. A background thread uses a full core. */
  private static final double IDLE_CORES = 0.6;

  private ResourceUsage() {}

  /** Blocks until background work, such as a compaction or an index merge, has finished. */
  public static void awaitIdle(List<ProcessHandle> nodes) throws InterruptedException {
    double cores;
    do {
      cores = cores(nodes, IDLE_WINDOW);
    } while (cores >= IDLE_CORES);
  }

  /** Waits for the given time, and returns the mean number of cores that the processes used. */
  public static double cores(List<ProcessHandle> processes, Duration window)
      throws InterruptedException {
    var before = CpuTimes.of(processes);
    Thread.sleep(window);
    return (double) (CpuTimes.of(processes) - before) / window.toNanos();
  }

  /**
   * Returns the anonymous resident memory of a process. Mapped files are excluded, because the
   * kernel can reclaim them.
   */
  public static long memoryMib(long pid) throws IOException {
    for (var line : Files.readAllLines(Path.of("/proc/" + pid + "/status"))) {
      if (line.startsWith("RssAnon:")) return Long.parseLong(line.replaceAll("\\D", "")) >> 10;
    }
    throw new IOException("process " + pid + " has exited");
  }

  /** Returns the memory of each process; see {@link #memoryMib(long)}. */
  public static List<Long> memoryMib(List<ProcessHandle> processes) throws IOException {
    var sizes = new ArrayList<Long>();
    for (var process : processes) sizes.add(memoryMib(process.pid()));
    return sizes;
  }

  /**
   * Returns the size of a stopped node's data directory, divided into {@code state}, {@code
   * change_log}, {@code raft_log}, {@code vector_index} and {@code other}.
   */
  public static Map<String, Double> diskMib(ClusterNode node) throws IOException {
    var sizes = new TreeMap<String, Double>();
    var group = node.group();
    try (var files = Files.walk(node.data())) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        sizes.merge(category(group, file), Files.size(file) / MIB, Double::sum);
      }
    }
    return sizes;
  }

  private static String category(Path group, Path file) throws IOException {
    return switch (group.relativize(file).getName(0).toString()) {
      case "state" -> isChangeLog(file) ? "change_log" : "state";
      case "current" -> "raft_log";
      case "vectors" -> "vector_index";
      default -> "other";
    };
  }

  private static boolean isChangeLog(Path file) throws IOException {
    if (!file.toString().endsWith(".sst")) return false;
    try (var options = new Options();
        var reader = new SstFileReader(options)) {
      reader.open(file.toString());
      var family = reader.getTableProperties().getColumnFamilyName();
      return new String(family, StandardCharsets.US_ASCII).equals("change");
    } catch (RocksDBException e) {
      throw new IOException("cannot read " + file, e);
    }
  }
}
