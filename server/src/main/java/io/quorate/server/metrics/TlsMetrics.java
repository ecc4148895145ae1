package io.quorate.server.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.server.security.CertificateExpiry;
import io.quorate.server.security.TransportSecurity;
import java.util.List;

/**
 * Reports certificate expiry and reload failures. These meters are separate from {@link Metrics},
 * which exists only while the Raft group is open, because a certificate problem can be the reason
 * why it is not.
 */
public final class TlsMetrics {
  private TlsMetrics() {}

  /** Returns the current values in the Prometheus text format. */
  public static String scrape(
      String cluster, String node, List<CertificateExpiry> expiries, TransportSecurity security) {
    var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    try {
      registry.config().commonTags("cluster", cluster, "node", node);
      for (CertificateExpiry expiry : expiries) {
        Tags tags = Tags.of("purpose", expiry.purpose());
        Gauge.builder(
                "quorate.tls.certificate.expiry.timestamp.seconds",
                expiry.expires()::getEpochSecond)
            .description("Unix time at which the first certificate with this purpose expires")
            .tags(tags)
            .register(registry);
        Gauge.builder("quorate.tls.certificate.lifetime.seconds", expiry.lifetime()::toSeconds)
            .description("Validity period of the certificate with this purpose that expires first")
            .tags(tags)
            .register(registry);
      }
      Gauge.builder("quorate.tls.reload.failing", () -> security.isReloadFailing() ? 1 : 0)
          .description("1 if the TLS files on disk were rejected and older ones are in use")
          .register(registry);
      FunctionCounter.builder(
              "quorate.tls.reload.failures", security, it -> (double) it.reloadFailures())
          .description("Failed attempts to reload the TLS files")
          .register(registry);
      return registry.scrape();
    } finally {
      registry.close();
    }
  }
}
