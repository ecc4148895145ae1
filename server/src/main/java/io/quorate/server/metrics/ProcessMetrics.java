package io.quorate.server.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmInfoMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.MemoryMonitor;
import io.quorate.server.api.RequestMemoryLimiter;
import java.util.List;

/**
 * Exports Micrometer's JVM and process meters, and replaces the two whose names violate the
 * Prometheus naming conventions.
 */
final class ProcessMetrics implements AutoCloseable {
  private final JvmGcMetrics gcMetrics = new JvmGcMetrics();
  private final Meters meters;
  private final ProcessHandle process = ProcessHandle.current();

  /** Registers the meters. The registry must still be empty, because this adds filters to it. */
  ProcessMetrics(MeterRegistry registry, ProcessResources resources) {
    registry
        .config()
        .meterFilter(MeterFilter.denyNameStartsWith("process.cpu.time"))
        .meterFilter(
            new MeterFilter() {
              @Override
              public Meter.Id map(Meter.Id id) {
                // The suffix _count is reserved for histograms and summaries.
                return id.getName().equals("system.cpu.count")
                    ? id.withName("system.cpu.cores")
                    : id;
              }
            });
    for (var binder :
        List.of(
            new JvmMemoryMetrics(),
            new JvmThreadMetrics(),
            new JvmInfoMetrics(),
            new ProcessorMetrics(),
            new FileDescriptorMetrics(),
            new UptimeMetrics(),
            gcMetrics)) {
      binder.bindTo(registry);
    }
    FunctionCounter.builder("process.cpu.seconds", process, ProcessMetrics::cpuSeconds)
        .description("User and system CPU time used by the process")
        .register(registry);
    meters = new Meters(registry);
    registerMemory(resources.monitor(), resources.requests());
  }

  private void registerMemory(MemoryMonitor monitor, RequestMemoryLimiter requests) {
    meters.gauge(
        "quorate.memory.budget.bytes",
        "The memory budget of the process; 0 if it has none",
        monitor::budgetBytes);
    meters.gauge(
        "quorate.memory.resident.bytes",
        "Resident memory of the process, excluding mapped files; 0 except on Linux",
        MemoryMonitor::residentBytes);
    meters.flag(
        "quorate.memory.pressure",
        "1 while the node limits large requests because it is low on memory",
        monitor::isUnderPressure);
    meters.gauge(
        "quorate.memory.requests.bytes",
        "Memory reserved by requests and replies in progress",
        requests::reserved);
    meters.counter(
        "quorate.memory.rejections",
        "Times that a request was denied memory",
        requests::rejections);
  }

  private static double cpuSeconds(ProcessHandle process) {
    return process.info().totalCpuDuration().map(time -> time.toMillis() / 1e3).orElse(0.0);
  }

  @Override
  public void close() {
    gcMetrics.close();
  }
}
