package io.quorate.cli;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster.Ran;
import io.quorate.server.Node;
import io.quorate.server.config.NodeConfig;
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
  void restoreRefusesWithExitCode5AndNamesTheCommandThatStartsTheNode() throws Exception {
    var repository = directory.resolve("backups").toString();
    var file = writeConfig();
    var config = NodeConfig.load(file, Map.of(), Map.of());
    var endpoints = "--endpoints=" + config.grpcAddress();
    Ran refused;
    try (var node = new Node(config)) {
      node.start();
      await().until(() -> node.notReadyReason().isEmpty());
      var created = Ran.of("backup", "create", repository, endpoints);
      assertEquals(ExitCode.DONE, created.code(), created::toString);
      refused = Ran.of("backup", "restore", repository, "--in-place", endpoints);
    }
    var setting = "node.data_dir=" + directory.resolve("restored");
    var restored =
        Ran.of("backup", "restore", repository, "--config", file.toString(), "--set", setting);
    var command = "quorate server --config %s --set %s`".formatted(file, setting);
    assertAll(
        () -> assertEquals(ExitCode.REFUSED, refused.code(), refused::toString),
        () -> assertTrue(restored.out().contains(command), restored::toString));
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
          membership.found_after: 0s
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
