package io.quorate.server.config;

import java.math.BigDecimal;
import java.util.List;

/** Defines the settings for exporting OpenTelemetry traces. */
final class TracingSettings {
  private static final SettingType<Double> RATIO =
      new SettingType<Double>(
              "",
              text -> new BigDecimal(text).doubleValue(),
              value -> BigDecimal.valueOf(value).stripTrailingZeros().toPlainString())
          .where("a number from 0 to 1, such as 0.01", value -> value >= 0 && value <= 1);

  static final Setting<String> ENDPOINT =
      new Setting<>(
          "tracing.endpoint",
          SettingTypes.HTTP_URL,
          new SettingDefault.Constant<>(""),
          "The URL of an OpenTelemetry collector that receives traces with OTLP over HTTP, such as"
              + " http://localhost:4318. The path defaults to /v1/traces. If empty, tracing is"
              + " off.");
  static final Setting<Double> SAMPLE_RATIO =
      new Setting<>(
          "tracing.sample_ratio",
          RATIO,
          new SettingDefault.Constant<>(0.0),
          "The fraction of the reads and writes without a trace context that this node traces. A"
              + " request with a trace context is traced if its sender has sampled it.");

  static final List<Setting<?>> ALL = List.of(ENDPOINT, SAMPLE_RATIO);

  private TracingSettings() {}

  static NodeConfig.Tracing of(ResolvedSettings settings) {
    return new NodeConfig.Tracing(settings.get(ENDPOINT), settings.get(SAMPLE_RATIO));
  }
}
