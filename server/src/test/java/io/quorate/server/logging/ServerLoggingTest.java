package io.quorate.server.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.quorate.server.config.LogFormat;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerLoggingTest {
  private final RecentLogs logs = new RecentLogs();

  private static LoggingEvent event(
      String logger, String message, String argument, @Nullable Throwable failure) {
    var source = new LoggerContext().getLogger(logger);
    var event =
        new LoggingEvent("", source, Level.ERROR, message, failure, new Object[] {argument});
    event.setInstant(Instant.EPOCH);
    return event;
  }

  private void record(String logger, String message, String argument) {
    new ServerLogging.RedactingAppender(logs, "n1").append(event(logger, message, argument, null));
  }

  @Test
  void encodesAnEventWithItsStackTraceOnOneLine() throws IOException {
    var event = event("io.quorate.A", "failed: {}", "\"é\"\n\\", new IOException("broken"));
    String line = new String(new ServerLogging.JsonLineEncoder("n1").encode(event), UTF_8);

    assertEquals(line.length() - 1, line.indexOf('\n'));
    var json = new JsonMapper().readTree(line);
    assertEquals("1970-01-01T00:00:00.000Z", json.path("time").asText());
    assertEquals("ERROR", json.path("level").asText());
    assertEquals("io.quorate.A", json.path("logger").asText());
    assertEquals(Thread.currentThread().getName(), json.path("thread").asText());
    assertEquals("n1", json.path("node").asText());
    assertEquals("failed: \"é\"\n\\", json.path("message").asText());
    assertTrue(json.path("stack_trace").asText().startsWith("java.io.IOException: broken"));
  }

  @Test
  void recordsNeitherUserDataNorCapturedOutput() {
    record("io.quorate.A", "key {} differs", "\"canary\"");
    record("org.eclipse.jetty.server.Response", "failed {}", "/v1/keys/canary");
    record("io.quorate.output.hook", "{}", "canary");

    assertEquals(
        List.of("key \"(hidden)\" differs", "failed {}"),
        logs.snapshot().events().stream().map(LogEvent::message).toList());
  }

  @Test
  void slowRequestsDoNotDisplaceOtherEvents() {
    record("io.quorate.A", "{} became the leader", "n1");
    for (int i = 1; i <= 3000; i++) {
      record("io.quorate.server.request.load.SlowRequests", "slow request: {}", "" + i);
    }
    assertEquals("n1 became the leader", logs.snapshot().events().getFirst().message());
    assertEquals("slow request: 3000", logs.snapshot().events().getLast().message());
  }

  @Test
  void keepsTheNewestEventsWithinBothLimits() {
    for (int i = 0; i < RecentLogs.MAX_EVENTS + 5; i++) {
      logs.add(new LogEvent("", "INFO", "", "", null, Integer.toString(i), null));
    }
    assertEquals(5, logs.snapshot().dropped());
    assertEquals("5", logs.snapshot().events().getFirst().message());

    String half = "x".repeat(RecentLogs.MAX_CHARACTERS / 2);
    for (int i = 0; i < 3; i++) {
      logs.add(new LogEvent("", "INFO", "", "", null, half, null));
    }
    assertEquals(2, logs.snapshot().events().size());
  }

  @Test
  void findsTheFormatInAnInvalidConfiguration() {
    var environment = Map.of("QUORATE_LOG_FORMAT", "json");
    assertEquals(LogFormat.JSON, NodeConfig.logFormatOf(null, environment, Map.of("preset", "x")));
    assertEquals(
        LogFormat.TEXT, NodeConfig.logFormatOf(null, environment, Map.of("log.format", "x")));
  }

  @Test
  void findsTheFormatIfTheFileIsMissingOrMalformed(@TempDir Path directory) throws IOException {
    Path malformed = Files.writeString(directory.resolve("node.yaml"), "log: {format: json");
    for (Path file : List.of(malformed, directory.resolve("missing.yaml"))) {
      assertEquals(
          LogFormat.JSON,
          NodeConfig.logFormatOf(file, Map.of("QUORATE_LOG_FORMAT", "json"), Map.of()));
      assertEquals(LogFormat.TEXT, NodeConfig.logFormatOf(file, Map.of(), Map.of()));
    }
  }

  @Test
  void effectiveSettingsHideCredentials() {
    var overrides =
        Map.of(
            "node.name", "n1",
            "node.data_dir", "data",
            "replication.on_promotion", "notify --password canary",
            "embedder.key_url", "https://user:canary@example.com/canary");
    String settings = NodeConfig.load(null, Map.of(), overrides).effectiveSettings().toString();

    assertTrue(settings.contains("key=node.name, value=n1, source=--set node.name"), settings);
    assertFalse(settings.contains("canary"), settings);
  }
}
