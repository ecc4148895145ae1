package io.quorate.server.config;

import static io.quorate.server.config.SettingTypes.oneOf;

import java.time.Duration;

/** The settings of the console, the log, recall measurement and tracing. */
public final class MonitoringSettings {
  static final SettingGroup GROUP = new SettingGroup();

  public static final Setting<Boolean> CONSOLE_ENABLED =
      GROUP.constant(
          "console.enabled",
          SettingTypes.BOOLEAN,
          true,
          "Whether to serve the web console at /console/ on the HTTP port. The HTTP API that it"
              + " uses is always available.");

  public static final Setting<LogFormat> LOG_FORMAT =
      GROUP.constant(
          "log.format",
          oneOf(LogFormat.class),
          LogFormat.TEXT,
          "The format of the server's log on standard output: text, or json for one JSON object"
              + " per line. An embedded node logs through its application and ignores this"
              + " setting.");

  public static final Setting<LogLevel> LOG_LEVEL =
      GROUP.constant(
          "log.level",
          oneOf(LogLevel.class),
          LogLevel.INFO,
          "The lowest severity that the server logs. Libraries log only warnings and errors, even"
              + " at debug. A change applies without a restart. An embedded node ignores this"
              + " setting.");

  public static final Setting<Duration> SLOW_REQUEST_THRESHOLD =
      GROUP.constant(
          "log.slow_request_threshold",
          SettingTypes.duration(Duration.ofMillis(1), Duration.ofHours(24)),
          Duration.ofMillis(100),
          "How long a read or write must take to be logged as slow and listed by quorate top.");

  public static final Setting<Boolean> MEASURE_RECALL =
      GROUP.constant(
          "search.measure_recall",
          SettingTypes.BOOLEAN,
          true,
          "Whether to measure the recall of vector searches by repeating a sample of them exactly"
              + " in the background, with at most 2% of one core.");

  public static final Setting<String> TRACING_ENDPOINT =
      GROUP.constant(
          "tracing.endpoint",
          SettingTypes.HTTP_URL,
          "",
          "The URL of an OpenTelemetry collector that receives traces with OTLP over HTTP, such as"
              + " http://localhost:4318. The path defaults to /v1/traces. If empty, tracing is"
              + " off.");

  public static final Setting<Double> TRACING_SAMPLE_RATIO =
      GROUP.constant(
          "tracing.sample_ratio",
          SettingTypes.RATIO,
          0.0,
          "The fraction of the reads and writes without a trace context that this node traces. A"
              + " request with a trace context is traced if its sender has sampled it.");

  public static final Setting<Duration> STUCK_TIMEOUT =
      GROUP.constant(
          "health.stuck_timeout",
          SettingTypes.duration(Duration.ofSeconds(1), Duration.ofDays(1)),
          Duration.ofSeconds(10),
          "How long an essential thread may be blocked, as in a deadlock, before the node is"
              + " considered stuck. A stuck node logs a thread dump and fails /livez, and a server"
              + " process exits with status 1.");

  private MonitoringSettings() {}
}
