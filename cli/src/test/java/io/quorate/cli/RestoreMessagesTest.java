package io.quorate.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.local.ClusterFile;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoreMessagesTest {
  @TempDir Path directory;

  @Test
  void unconfirmedRestoreExitsWith5AndRestorePrintsTheStartCommand() throws Exception {
    var repository = directory.resolve("backups").toString();
    var file = writeConfig();
    var config = NodeConfig.load(file, Map.of(), Map.of());
    var endpoints = "--endpoints=" + config.grpcAddress();
    CliResult rejected;
    try (var _ = start(config)) {
      var created = CliResult.of("backup", "create", repository, endpoints);
      assertEquals(ExitCode.OK, created.code(), created::toString);
      rejected = CliResult.of("backup", "restore", repository, "--in-place", endpoints);
    }
    var setting = "node.data_dir=" + directory.resolve("restored");
    var restored =
        CliResult.of(
            "backup", "restore", repository, "--config", file.toString(), "--set", setting);
    var command = "quorate server --config %s --set %s`".formatted(file, setting);
    assertAll(
        () -> assertEquals(ExitCode.REFUSED, rejected.code(), rejected::toString),
        () -> assertTrue(restored.out().contains(command), restored::toString));
  }

  @Test
  void toleratesPreviousKeysAndExplainsKeyErrors() throws Exception {
    var repository = directory.resolve("backups").toString();
    var former = "--key-file=" + Files.writeString(directory.resolve("former"), "a".repeat(64));
    var current = "--key-file=" + Files.writeString(directory.resolve("current"), "b".repeat(64));
    var config = NodeConfig.load(writeConfig(), Map.of(), Map.of());
    var endpoints = "--endpoints=" + config.grpcAddress();
    CliResult created;
    CliResult withoutKey;
    CliResult restored;
    try (var _ = start(config)) {
      CliResult.of("kv", "put", "k", "1", endpoints);
      created = CliResult.of("backup", "create", repository, former, endpoints);
      withoutKey = CliResult.of("backup", "create", repository, endpoints);
      CliResult.of("kv", "put", "k", "2", endpoints);
      CliResult.of("backup", "create", repository, current, "--change-key", endpoints);
      restored =
          CliResult.of(
              "backup", "restore", repository, "--in-place", "--accept-loss", current, endpoints);
    }
    var listed = CliResult.of("backup", "list", repository, current);
    assertAll(
        () -> assertTrue(created.out().contains("1 key and 0 documents"), created::toString),
        () -> assertTrue(withoutKey.err().contains("turns encryption off"), withoutKey::toString),
        () -> assertTrue(restored.err().contains("n1 has no backup.key_file"), restored::toString),
        () -> assertFalse(restored.err().contains("the backup: REFUSED"), restored::toString),
        () -> assertEquals(ExitCode.OK, listed.code(), listed::toString),
        () -> assertTrue(listed.out().strip().endsWith("  other key"), listed::toString),
        () -> assertEquals(ExitCode.UNHEALTHY, CliResult.of("backup", "list", repository).code()),
        () ->
            assertEquals(
                ExitCode.UNHEALTHY, CliResult.of("backup", "list", repository, former).code()));
  }

  @Test
  void replayCountsOnlyTheRecordsThatItWrote() throws Exception {
    var repository = directory.resolve("backups").toString();
    var config = NodeConfig.load(writeConfig(), Map.of(), Map.of());
    var endpoints = "--endpoints=" + config.grpcAddress();
    try (var _ = start(config)) {
      CliResult.of("kv", "put", "same", "1", endpoints);
      CliResult.of("backup", "create", repository, endpoints);
      CliResult.of("kv", "put", "same", "1", endpoints);
      CliResult.of("kv", "put", "lost", "1", endpoints);
      CliResult.of("backup", "restore", repository, "--in-place", "--accept-loss", endpoints);

      var first = CliResult.of("rollback", "replay", endpoints);
      assertEquals("Restored 1 key or document.", first.out().strip(), first::toString);
      var name = json("rollback", "list", "-o=json", endpoints).findValue("name");
      var second = json("rollback", "replay", name.asText(), "-o=json", endpoints);
      assertEquals(0, second.get("written").asInt(), second::toString);
    }
  }

  @Test
  void upRefusesToRestoreAccessControlWithoutTls() throws Exception {
    var tls = new CertificateDirectory(directory.resolve("tls"));
    tls.createMissing("quorate", Map.of("n1", List.of("127.0.0.1")));
    var settings =
        Map.of(
            "tls.cert_path",
            tls.certificate("n1").toString(),
            "tls.key_path",
            tls.key("n1").toString(),
            "tls.ca_path",
            tls.ca().toString(),
            "auth.required",
            "true");
    var config = NodeConfig.load(writeConfig(), Map.of(), settings);
    var repository = directory.resolve("backups").toString();
    try (var _ = start(config)) {
      var created =
          CliResult.of(
              "backup",
              "create",
              repository,
              "--endpoints=" + config.grpcAddress(),
              "--cacert=" + tls.ca(),
              "--tls-cert=" + tls.certificate("admin"),
              "--tls-key=" + tls.key("admin"));
      assertEquals(ExitCode.OK, created.code(), created::toString);
    }

    var data = directory.resolve("copy");
    try {
      var refused =
          CliResult.of(
              "up",
              "--nodes=1",
              "--base-port=27950",
              "--restore",
              repository,
              "--data=" + data,
              "--timeout=1s");
      assertEquals(ExitCode.USAGE, refused.code(), refused::toString);
      assertTrue(refused.err().contains("add --tls"), refused::toString);
      assertTrue(ClusterFile.load(data).isEmpty());
    } finally {
      CliResult.of("down", "--data=" + data);
    }
  }

  private static JsonNode json(String... arguments) throws IOException {
    return new ObjectMapper().readTree(CliResult.of(arguments).out());
  }

  @Test
  void theAdviceAfterAReinstallRestoresEveryArchivedWrite() throws Exception {
    var repository = directory.resolve("backups").toString();
    var file = writeConfig();
    var endpoints = "--endpoints=" + NodeConfig.load(file, Map.of(), Map.of()).grpcAddress();
    try (var _ = startArchiving(file, "original")) {
      awaitStatus(endpoints, "archive: recovery point");
      CliResult.of("kv", "put", "order/1", "paid", endpoints);
    }
    try (var _ = startArchiving(file, "reinstalled")) {
      assertEquals(ExitCode.OK, CliResult.of("kv", "put", "a", "1", endpoints).code());
      CliResult.of("kv", "put", "b", "2", endpoints);
      var created = CliResult.of("backup", "create", repository, endpoints);
      assertTrue(created.err().contains("backups of an unrelated cluster"), created::toString);
    }

    var refused = restore(file, "restored");
    assertEquals(ExitCode.REFUSED, refused.code(), refused::toString);
    var offer = Pattern.compile("(--[a-z-]*id) ([0-9a-f-]+)").matcher(refused.err());
    assertTrue(offer.find(), refused::toString);
    var option = offer.group(1) + "=" + offer.group(2);
    var restored = restore(file, "restored", option, "--once=a");
    assertTrue(restored.out().contains("1 key and"), restored::toString);
    assertTrue(
        refused.err().matches("(?s).*Z to .*Z: 0 keys .* archived .*Z to .*Z: 2 keys .*"),
        refused::toString);
    var listed = CliResult.of("backup", "list", repository);
    assertTrue(listed.out().contains("  " + offer.group(2) + "  "), listed::toString);
    var log = CliResult.of("backup", "log", repository, option, "--key=order/1");
    assertTrue(log.err().contains(offer.group() + " --index"), log::toString);
    var base = listed.out().lines().toList().get(2).split(" ", 2)[0];
    var replayed = restore(file, "unused", "--id=" + base, "--latest", "--dry-run");
    assertTrue(replayed.out().contains("1 key and"), replayed::toString);

    // A pod repeats the command at each start, even after it has lost its volume.
    assertEquals(ExitCode.OK, restore(file, "restored", option, "--once=a").code());
    assertEquals(ExitCode.OK, restore(file, "lost", option, "--once=a").code());
    assertFalse(Files.exists(directory.resolve("lost")));

    try (var _ = startArchiving(file, "restored")) {
      awaitStatus(endpoints, "archive: recovery point");
    }
  }

  @Test
  void aDetachedCopyServesWritesButReportsThatItDoesNotArchive() throws Exception {
    var file = writeConfig();
    var endpoints = "--endpoints=" + NodeConfig.load(file, Map.of(), Map.of()).grpcAddress();
    try (var _ = startArchiving(file, "original")) {
      awaitStatus(endpoints, "archive: recovery point");
    }
    assertEquals(ExitCode.OK, restore(file, "copy", "--detached").code());
    try (var _ = startArchiving(file, "copy")) {
      assertEquals(ExitCode.OK, CliResult.of("kv", "put", "a", "1", endpoints).code());
      awaitStatus(endpoints, "backup.shared_repository");
    }
  }

  @Test
  void anInPlaceRestoreCountsTheWritesThatArriveWhileItCopiesTheBackup() throws Exception {
    var repository = directory.resolve("backups").toString();
    var config = NodeConfig.load(writeConfig(), Map.of(), Map.of());
    var endpoints = "--endpoints=" + config.grpcAddress();
    try (var _ = start(config);
        var client = QuorateClient.builder().endpoints(config.grpcAddress()).build()) {
      var created = CliResult.of("backup", "create", repository, endpoints, "-o=json");
      var first = client.kv().put("k", "first").write().token();
      var restore =
          CompletableFuture.supplyAsync(
              () ->
                  CliResult.of(
                      "backup",
                      "restore",
                      repository,
                      "--in-place",
                      "--accept-loss",
                      endpoints,
                      "-o=json"));
      var lastLost = first.index();
      while (!restore.isDone()) {
        try {
          var token = client.kv().put("k", "later").write().token();
          if (token.term() == first.term()) lastLost = token.index();
        } catch (QuorateException switching) {
          break;
        }
      }
      var lost = lastLost - number(created, "index");
      var reported = number(restore.get(), "lost_entries");
      assertTrue(reported >= lost, "reported " + reported + ", but lost at least " + lost);
    }
  }

  private static long number(CliResult result, String field) {
    var matcher = Pattern.compile("\"" + field + "\": ?([0-9]+)").matcher(result.out());
    assertTrue(matcher.find(), result::toString);
    return Long.parseLong(matcher.group(1));
  }

  private CliResult restore(Path file, String data, String... options) {
    var command =
        Stream.of(
            "backup",
            "restore",
            directory.resolve("backups").toString(),
            "--config=" + file,
            "--set=node.data_dir=" + directory.resolve(data));
    return CliResult.of(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  private static void awaitStatus(String endpoints, String text) {
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> CliResult.of("status", endpoints).toString(), it -> it.contains(text));
  }

  private Node startArchiving(Path file, String data) throws Exception {
    var settings =
        Map.of(
            "node.data_dir",
            directory.resolve(data).toString(),
            "backup.repository",
            directory.resolve("backups").toString(),
            "backup.archive",
            "true",
            "backup.archive_interval",
            "100ms");
    return start(NodeConfig.load(file, Map.of(), settings));
  }

  private static Node start(NodeConfig config) throws Exception {
    var node = new Node(config);
    node.start();
    await().until(() -> node.notReadyReason().isEmpty());
    return node;
  }

  private Path writeConfig() throws IOException {
    return Files.writeString(
        directory.resolve("node.yaml"),
        """
        node: {name: n1, data_dir: %s}
        listen: {grpc_port: %d, raft_port: %d, http_port: %d}
        members: [n1=127.0.0.1:%2$d]
        membership.bootstrap_delay: 0s
        election.warm_up: false
        """
            .formatted(
                directory.resolve("data"), TestPorts.next(), TestPorts.next(), TestPorts.next()));
  }
}
