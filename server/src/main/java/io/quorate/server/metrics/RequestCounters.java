package io.quorate.server.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.quorate.proto.v1.ErrorCode;
import java.util.List;

/**
 * Exports a request counter for every outcome, starting at 0. A latency histogram appears only with
 * its first request, so Prometheus' {@code rate} would miss the first errors of each kind. The
 * counters add up the histograms during a scrape, and cost nothing on the request path.
 */
final class RequestCounters {
  private RequestCounters() {}

  static void register(MeterRegistry registry) {
    for (String type : List.of("read", "write")) {
      for (ErrorCode code : ErrorCode.values()) {
        if (code != ErrorCode.UNRECOGNIZED) {
          String outcome = OutcomeTimers.name(code);
          FunctionCounter.builder("quorate.requests", registry, it -> count(it, type, outcome))
              .description("Reads and writes that this node received from clients and completed")
              .tags("type", type, "outcome", outcome)
              .register(registry);
        }
      }
    }
  }

  private static double count(MeterRegistry registry, String type, String outcome) {
    return registry.find("quorate." + type).tag("outcome", outcome).timers().stream()
        .mapToDouble(Timer::count)
        .sum();
  }
}
