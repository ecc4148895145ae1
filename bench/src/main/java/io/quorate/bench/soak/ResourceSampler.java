package io.quorate.bench.soak;

import static io.quorate.bench.measurement.ResourceUsage.MIB;

import io.quorate.bench.measurement.CpuTimes;
import io.quorate.bench.measurement.MedianAndRange;
import io.quorate.bench.measurement.ResourceUsage;
import io.quorate.chaos.cluster.ClusterNode;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Samples the resources of one node from outside its process. Not thread-safe. */
final class ResourceSampler {
  private final ClusterNode node;
  private final Path repository;
  private final Map<String, List<Double>> samples = new LinkedHashMap<>();
  private long cpuNanos;

  ResourceSampler(ClusterNode node, Path repository) {
    this.node = node;
    this.repository = repository;
    this.cpuNanos = cpuNanos();
  }

  void sample() throws IOException {
    var process = Path.of("/proc", Long.toString(node.pid()));
    add("memory, MiB", (double) ResourceUsage.memoryMib(node.pid()));
    try (var threads = Files.list(process.resolve("task"))) {
      add("threads", (double) threads.count());
    }
    try (var descriptors = Files.list(process.resolve("fd"))) {
      add("file descriptors", (double) descriptors.count());
    }
    add("data directory, MiB", sizeBytes(node.data()) / MIB);
    add("backup repository, MiB", sizeBytes(repository) / MIB);
  }

  /** Returns the medians of the samples, and the CPU time, since the previous call. */
  Map<String, Double> takeInterval() {
    var values = new LinkedHashMap<String, Double>();
    samples.forEach((name, each) -> values.put(name, MedianAndRange.of(each, x -> x).median()));
    samples.clear();
    var before = cpuNanos;
    cpuNanos = cpuNanos();
    values.put("CPU time, s", (cpuNanos - before) / 1e9);
    return values;
  }

  private void add(String name, double value) {
    samples.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
  }

  private long cpuNanos() {
    return CpuTimes.of(List.of(ProcessHandle.of(node.pid()).orElseThrow()));
  }

  /** Returns the size of a directory that is changing. Hard links to one file count once. */
  private static long sizeBytes(Path directory) throws IOException {
    var sizes = new HashMap<Object, Long>();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            sizes.put(attributes.fileKey(), attributes.size());
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) return FileVisitResult.CONTINUE;
            throw e;
          }
        });
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }
}
