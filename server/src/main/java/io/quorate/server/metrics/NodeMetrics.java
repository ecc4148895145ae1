package io.quorate.server.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.server.storage.disk.DiskUsage;

/**
 * Reports a node's version, readiness and disk space. Unlike {@link Metrics}, these meters also
 * exist while the node is waiting to join a cluster or cannot open its data.
 */
public final class NodeMetrics {
  private NodeMetrics() {}

  /** Returns the given values in the Prometheus text format. */
  public static String scrape(
      String cluster, String node, String version, boolean ready, DiskUsage disk) {
    var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    try {
      registry.config().commonTags("cluster", cluster, "node", node);
      Gauge.builder("quorate.build.info", () -> 1)
          .description("Always 1; `version` is the release that this node runs")
          .tag("version", version)
          .register(registry);
      gauge(registry, "quorate.ready", "1 if this node's `/readyz` probe succeeds", ready ? 1 : 0);
      gauge(
          registry,
          "quorate.disk.available.bytes",
          "Free space on the file system of the data directory",
          disk.availableBytes());
      gauge(
          registry,
          "quorate.disk.capacity.bytes",
          "Size of the file system of the data directory",
          disk.capacityBytes());
      gauge(
          registry,
          "quorate.disk.min.free.bytes",
          "Configured free space below which the disk is considered full",
          disk.minFreeBytes());
      gauge(
          registry,
          "quorate.disk.full",
          "1 if this node considers its disk full",
          disk.full() ? 1 : 0);
      return registry.scrape();
    } finally {
      registry.close();
    }
  }

  private static void gauge(MeterRegistry registry, String name, String description, long value) {
    Gauge.builder(name, () -> value).description(description).register(registry);
  }
}
