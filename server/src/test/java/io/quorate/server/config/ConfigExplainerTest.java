package io.quorate.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigExplainerTest {
  private static final Map<String, String> ENVIRONMENT = Map.of("QUORATE_CLUSTER", "shop");

  @TempDir Path directory;
  private Path file;

  @BeforeEach
  void writeFile() throws IOException {
    file =
        Files.writeString(
            directory.resolve("n1.yaml"),
            """
            node:
              name: n1
              data_dir: /var/lib/quorate
            members: [n1=127.0.0.1:7400, n2=127.0.0.1:7410, n3=127.0.0.1:7420]
            """);
  }

  @Test
  void showsTheSourceOfEveryValue() {
    String text = explain(Map.of("raft.log_retention_time", "12h"), WriteRate.ASSUMED);
    assertRow(text, "cluster", "shop", "QUORATE_CLUSTER");
    assertRow(text, "node.name", "n1", file + ":2");
    assertRow(text, "raft.log_retention_time", "12h", "--set raft.log_retention_time");
    assertRow(text, "raft.election_timeout_max", "300ms", "preset lan");
    assertRow(text, "listen.raft_port", "7401", "listen.base_port + 1");
    assertRow(text, "advertise_host", "127.0.0.1", "listen.host");
    assertRow(text, "session.ttl", "1d", "default");
    for (Setting<?> key : SettingCatalog.ALL) {
      assertTrue(text.lines().anyMatch(line -> line.startsWith(key.name() + " ")), key.name());
    }
  }

  @Test
  void explainsTheEffectOfTheSettings() {
    String text = explain(Map.of("memory.budget", "0"), WriteRate.ASSUMED);
    assertContains(text, "is detected after 100ms to 600ms");
    assertContains(text, "steps down after 300ms");
    assertContains(text, "3 initial voters, a majority is 2: 1 may fail.");
    assertContains(text, "The log retains up to 512MiB and 1,000,000,000 operations for up to 1d.");
    assertContains(text, "At an assumed 1MiB of writes per second");
    assertContains(text, "can be offline for 8 min");
    assertContains(text, "These settings use up to 316MiB");
  }

  @Test
  void showsTheSplitOfTheMemoryBudget() {
    Map<String, String> budget = Map.of("memory.budget", "512MiB");
    String text = explain(budget, WriteRate.ASSUMED);
    assertRow(text, "state.block_cache", "16MiB", "memory.budget");
    assertContains(text, "The budget of 512MiB is split as follows: heap 160MiB");
    assertContains(text, "requests 40MiB");
    JsonNode shares =
        ConfigExplainer.explainJson(file, ENVIRONMENT, budget, WriteRate.ASSUMED)
            .at("/meaning/memory/share_bytes");
    assertEquals(512L << 20, shares.valueStream().mapToLong(JsonNode::asLong).sum());
  }

  @ParameterizedTest
  @CsvSource({
    "-Xmx320m, 320MiB",
    "-Xmx1g -XX:MaxHeapSize=209715200, 200MiB",
    "-XX:MaxRAM=1G, 256MiB",
    "-XX:MaxRAM=1000m -XX:MaxRAMPercentage=30.0, 300MiB"
  })
  void showsTheSplitWithAnExplicitHeapSize(String options, String heap) {
    String text =
        ConfigExplainer.explain(
            file,
            Map.of("QUORATE_JVM_OPTS", options),
            Map.of("memory.budget", "1GiB"),
            WriteRate.ASSUMED);
    assertContains(text, "is split as follows: heap " + heap);
  }

  @ParameterizedTest
  @CsvSource({
    "backup.ping_url, https://me:s3cret@example.com:81/s3cret?s3cret,"
        + " https://example.com:81/(hidden)",
    "replication.on_promotion, /usr/bin/curl -u me:s3cret example.com, /usr/bin/curl (hidden)",
    "replication.on_demotion, TOKEN=s3cret notify, (hidden)"
  })
  void hidesCredentials(String key, String value, String shown) {
    String text = ConfigExplainer.explain(file, ENVIRONMENT, Map.of(key, value), WriteRate.ASSUMED);
    assertContains(text, shown);
    text += ConfigExplainer.explainJson(file, ENVIRONMENT, Map.of(key, value), WriteRate.ASSUMED);
    assertFalse(text.contains("s3cret"), text);
  }

  @ParameterizedTest
  @CsvSource({
    "backup.ping_url, example.com/s3cret",
    "tracing.endpoint, http://example.com:99999/s3cret",
    "backup.repository, s3://me:s3cret/x@bucket"
  })
  void hidesCredentialsInErrors(String key, String value) {
    String error =
        assertThrows(
                ConfigException.class,
                () ->
                    ConfigExplainer.explain(
                        file, ENVIRONMENT, Map.of(key, value), WriteRate.ASSUMED))
            .toString();
    assertContains(error, key + ": expected");
    assertFalse(error.contains("s3cret"), error);
  }

  @Test
  void pointsOutAnEvenNumberOfVoters() {
    assertContains(
        explain(
            Map.of(
                "members",
                "n1=127.0.0.1:7400,n2=127.0.0.1:7410,n3=127.0.0.1:7420,n4=127.0.0.1:7430"),
            WriteRate.ASSUMED),
        "4 initial voters, a majority is 3: 1 may fail. An even number of voters tolerates no more"
            + " failures than 3 would.");
    assertContains(explain(Map.of("members", ""), WriteRate.ASSUMED), "waits until it is added");
    assertContains(
        explain(Map.of("members", "n1=127.0.0.1:7400"), WriteRate.ASSUMED),
        "1 initial voter, a majority is 1: none may fail.");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "async | writes do not wait for replicas. Unreplicated writes are lost",
        "semi-sync | once the primary and 1 replica have it on disk. With fewer replicas"
            + " reachable, writes are rejected; until the first replica has caught up",
        "sync | once the primary and 1 replica have it on disk. With fewer replicas"
            + " reachable, writes are rejected, even right after first startup.",
      })
  void explainsAPrimaryFailureInEachMode(String mode, String expected) {
    String text =
        ConfigExplainer.explain(
            null,
            Map.of(),
            Map.of("replication.role", "primary", "replication.mode", mode),
            WriteRate.ASSUMED);
    assertContains(text, "Failures Mode " + mode + ": ");
    assertContains(text, expected);
    assertContains(text, "no replica is promoted automatically");
    assertTrue(text.lines().allMatch(line -> line.equals(line.stripTrailing())), text);
  }

  @Test
  void limitsTheOutageByRetentionTimeAtALowWriteRate() {
    assertContains(explain(Map.of(), new WriteRate(1024, 4, true)), "can be offline for 24 h");
  }

  @Test
  void limitsTheOutageByTheLogSizeAtThePresentRate() {
    Map<String, String> settings = Map.of("replication.log_size", "60000");
    assertContains(
        explain(settings, new WriteRate(20_000, 100, true)),
        "At the present rate of 100 operations and 20,000 bytes per second, a node can be offline"
            + " for 10 min");
    assertContains(explain(settings, new WriteRate(0, 0, true)), "can be offline for 24 h");
  }

  @Test
  void reportsSettingsThatHaveNoEffect() {
    Map<String, String> ignored = Map.of("REPLICATION_ROLE", "master");
    assertContains(
        ConfigExplainer.explain(file, ignored, Map.of(), WriteRate.ASSUMED),
        "REPLICATION_ROLE has no effect");
    JsonNode json = ConfigExplainer.explainJson(file, ignored, Map.of(), WriteRate.ASSUMED);
    assertEquals(1, json.get("warnings").size());
  }

  @Test
  void reportsTheSameValuesAsJson() throws IOException {
    JsonNode json = ConfigExplainer.explainJson(file, ENVIRONMENT, Map.of(), WriteRate.ASSUMED);
    assertEquals(SettingCatalog.ALL.size(), json.get("settings").size());
    JsonNode cluster = json.get("settings").get(0);
    assertEquals("cluster", cluster.get("key").asText());
    assertEquals("shop", cluster.get("value").asText());
    assertEquals("QUORATE_CLUSTER", cluster.get("source").asText());
    JsonNode meaning = json.get("meaning");
    assertEquals(100, meaning.get("detected_min_ms").asLong());
    assertEquals(600, meaning.get("detected_max_ms").asLong());
    assertEquals(1, meaning.get("failures_tolerated").asInt());
    assertEquals(512, meaning.get("outage_covered_seconds").asLong());
  }

  private String explain(Map<String, String> overrides, WriteRate rate) {
    return ConfigExplainer.explain(file, ENVIRONMENT, overrides, rate);
  }

  private static void assertRow(String text, String key, String value, String source) {
    assertTrue(
        text.lines()
            .anyMatch(line ->
                line.matches(
                    java.util.regex.Pattern.quote(key)
                        + " +"
                        + java.util.regex.Pattern.quote(value)
                        + " +"
                        + java.util.regex.Pattern.quote(source))),
        () -> "no row " + key + " " + value + " " + source + " in\n" + text);
  }

  private static void assertContains(String text, String part) {
    assertTrue(
        text.replaceAll("\\s+", " ").contains(part), () -> "expected \"" + part + "\" in\n" + text);
  }

  @Test
  void aReplicaIsNotToldToWaitUntilItIsAdded() throws IOException {
    Files.writeString(file, "replication: {role: replica, primary_address: '127.0.0.1:7500'}\n");
    assertContains(explain(Map.of(), WriteRate.ASSUMED), "no replica is promoted");
    String text = explain(Map.of("replication.auto_failover", "true"), WriteRate.ASSUMED);
    assertContains(text, "joins the cluster at replication.primary_address");
    assertContains(text, "With automatic failover");
  }
}
