package io.quorate.server.tracing;

import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.common.export.ProxyOptions;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import io.quorate.net.HttpProxy;
import io.quorate.server.api.KvApi;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.config.NodeConfig;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Configures the OpenTelemetry SDK of one node, without registering it globally. Ended spans wait
 * in a bounded queue for the SDK's export thread, and are dropped if the queue is full or the
 * export fails, so a slow collector never delays a request.
 */
final class OtlpTracing implements Tracing {
  private static final String TRACES_PATH = "/v1/traces";
  private static final int MAX_QUEUED_SPANS = 8192;
  private static final Duration EXPORT_INTERVAL = Duration.ofSeconds(1);
  private static final Duration EXPORT_TIMEOUT = Duration.ofSeconds(5);

  /** How long a stopping node waits for a collector that accepted the previous export. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

  private final MonitoredExporter exporter;
  private final SdkTracerProvider provider;
  private final boolean startsTraces;

  OtlpTracing(NodeConfig config, String version) {
    this.startsTraces = config.get(MonitoringSettings.TRACING_SAMPLE_RATIO) > 0;
    this.exporter =
        new MonitoredExporter(
            OtlpHttpSpanExporter.builder()
                .setEndpoint(tracesUrl(config.get(MonitoringSettings.TRACING_ENDPOINT)))
                .setTimeout(EXPORT_TIMEOUT)
                .setProxy(ProxyOptions.create(HttpProxy.SELECTOR))
                // Retries would block the export thread for many seconds, also during a shutdown.
                .setRetryPolicy(null)
                .build());
    this.provider =
        SdkTracerProvider.builder()
            .setResource(
                Resource.getDefault().toBuilder()
                    .put("service.name", "quorate")
                    .put("service.namespace", config.cluster())
                    .put("service.instance.id", config.nodeName())
                    .put("service.version", version)
                    .build())
            .setSampler(
                Sampler.parentBased(
                    Sampler.traceIdRatioBased(config.get(MonitoringSettings.TRACING_SAMPLE_RATIO))))
            .addSpanProcessor(
                BatchSpanProcessor.builder(exporter)
                    .setMaxQueueSize(MAX_QUEUED_SPANS)
                    .setScheduleDelay(EXPORT_INTERVAL)
                    .build())
            .build();
  }

  /** Returns the URL with OTLP's default path for traces, unless it already has a path. */
  private static String tracesUrl(String endpoint) {
    URI url = URI.create(endpoint);
    return url.getRawPath().length() > 1
        ? endpoint
        : url.resolve(TRACES_PATH) + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery());
  }

  @Override
  public KvApi decorate(KvApi api) {
    var traced = new TracedKv(api, provider.get("io.quorate.server"), startsTraces);
    return new KvApi(traced, traced, api.watches());
  }

  @Override
  public void close() {
    // The export thread is a daemon, and finishes the shutdown in the background if necessary.
    var shutdown = provider.shutdown();
    if (!exporter.isFailing()) {
      shutdown.join(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }
  }
}
