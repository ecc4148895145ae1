package io.quorate.server.tracing;

import io.quorate.server.api.KvApi;
import io.quorate.server.config.MonitoringSettings;
import io.quorate.server.config.NodeConfig;

/** Traces the reads and writes of one node. Thread-safe. */
public interface Tracing extends AutoCloseable {
  /**
   * Starts to export spans if {@code tracing.endpoint} is set. Otherwise, no class of OpenTelemetry
   * is loaded.
   *
   * @param version the Quorate version to report
   */
  static Tracing start(NodeConfig config, String version) {
    return config.get(MonitoringSettings.TRACING_ENDPOINT).isEmpty()
        ? api -> api
        : new OtlpTracing(config, version);
  }

  /** Returns an API that traces the reads and writes of the given one, if tracing is on. */
  KvApi decorate(KvApi api);

  /** Exports the remaining spans if the collector accepts them promptly. */
  @Override
  default void close() {}
}
