package io.quorate.bench.search;

import io.quorate.bench.measurement.ProgressLog;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.chaos.fault.MemoryCgroup;
import io.quorate.client.QuorateException;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.concurrent.PeriodicTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Nodes started by {@code ./quorate server} with a memory budget, each in a cgroup with the same
 * limit. Timeouts are long enough for a machine that is busy with other work. Only {@link #retry}
 * may be called concurrently.
 */
final class MemoryLimitedCluster implements AutoCloseable {
  /** The time limit for starting a node, stopping it, or completing a request. */
  static final Duration TIMEOUT = Duration.ofMinutes(30);

  private final List<MemoryCgroup> cgroups = new ArrayList<>();
  private final AtomicLong peakMib = new AtomicLong();
  private final Cluster cluster;
  private final PeriodicTask sampler;

  /** Creates the cluster without starting it. */
  MemoryLimitedCluster(Path directory, int nodes, int memoryMib) {
    var noCgroup = MemoryCgroup.missing();
    noCgroup.ifPresent(reason -> ProgressLog.warn("The page cache is not limited: %s", reason));
    this.cluster =
        Cluster.named("quorate")
            .nodes(nodes)
            .preset("lan")
            .productionJvm()
            .set("memory.budget", memoryMib + "MiB")
            .site(_ -> noCgroup.isEmpty() ? inCgroup(memoryMib) : location(List.of()))
            .in(directory)
            .build();
    this.sampler = new PeriodicTask("memory-sampler", Duration.ofMillis(100), this::sampleMemory);
  }

  private NodePlacement.Location inCgroup(int memoryMib) {
    cgroups.add(new MemoryCgroup((long) memoryMib << 20));
    return location(cgroups.getLast().commandPrefix());
  }

  private static NodePlacement.Location location(List<String> commandPrefix) {
    return new NodePlacement.Location("127.0.0.1", PortAllocator.block(), commandPrefix);
  }

  Cluster cluster() {
    return cluster;
  }

  boolean hasCgroups() {
    return !cgroups.isEmpty();
  }

  /** Starts all nodes, and blocks until a write succeeds. */
  void start() {
    cluster.nodes().forEach(ClusterNode::start);
    var keys = cluster.client().kv().withTimeout(Duration.ofSeconds(30));
    var _ = retry(() -> keys.put("ready", "yes"));
  }

  /** Shuts all nodes down cleanly. */
  void stop() {
    for (var node : cluster.nodes()) {
      ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroy);
      node.awaitExit(TIMEOUT);
    }
  }

  /**
   * Repeats an idempotent request until it succeeds.
   *
   * @throws AssertionError if a node has exited, or after {@link #TIMEOUT}
   */
  <T> T retry(Supplier<T> request) {
    return Await.value(
        "a request succeeds",
        TIMEOUT,
        () -> {
          requireRunning();
          try {
            return Optional.of(request.get());
          } catch (QuorateException e) {
            ProgressLog.line("retrying: %s", e);
            Thread.sleep(e.retryAfter().orElse(Duration.ofSeconds(1)));
            throw e;
          }
        },
        cluster::describe);
  }

  private void requireRunning() {
    for (var node : cluster.nodes()) {
      if (!node.isRunning()) {
        throw new AssertionError(
            "%s has exited with status %d:%n%s"
                .formatted(node, node.awaitExit(TIMEOUT), node.log().tail(20)));
      }
    }
  }

  /** Returns the CPU time of all nodes since they were last started. */
  Duration cpuTime() {
    return cluster.nodes().stream()
        .map(node -> ProcessHandle.of(node.pid()).orElseThrow())
        .map(process -> process.info().totalCpuDuration().orElseThrow())
        .reduce(Duration.ZERO, Duration::plus);
  }

  /**
   * Returns the highest anonymous memory use of any node so far. Mapped files are excluded, because
   * the kernel can reclaim them.
   */
  long peakMemoryMib() {
    return peakMib.get();
  }

  private void sampleMemory() {
    for (var node : cluster.nodes()) {
      try {
        for (var line : Files.readAllLines(Path.of("/proc/" + node.pid() + "/status"))) {
          if (line.startsWith("RssAnon:")) {
            peakMib.accumulateAndGet(Long.parseLong(line.replaceAll("\\D", "")) >> 10, Math::max);
          }
        }
      } catch (IOException | IllegalStateException e) {
        // The node is not running.
      }
    }
  }

  @Override
  public void close() {
    sampler.close();
    cluster.close();
    cgroups.forEach(MemoryCgroup::close);
  }
}
