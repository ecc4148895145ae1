package io.quorate.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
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
    try (var node = new Node(config)) {
      node.start();
      await().until(() -> node.notReadyReason().isEmpty());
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
    try (var node = new Node(config)) {
      node.start();
      await().until(() -> node.notReadyReason().isEmpty());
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
        () -> assertEquals(ExitCode.OK, listed.code(), listed::toString),
        () -> assertTrue(listed.out().strip().endsWith("  other key"), listed::toString),
        () -> assertEquals(ExitCode.UNHEALTHY, CliResult.of("backup", "list", repository).code()),
        () ->
            assertEquals(
                ExitCode.UNHEALTHY, CliResult.of("backup", "list", repository, former).code()));
  }

  private Path writeConfig() throws IOException {
    try (var grpc = new ServerSocket(0);
        var raft = new ServerSocket(0);
        var http = new ServerSocket(0)) {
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
                  directory.resolve("data"),
                  grpc.getLocalPort(),
                  raft.getLocalPort(),
                  http.getLocalPort()));
    }
  }
}
