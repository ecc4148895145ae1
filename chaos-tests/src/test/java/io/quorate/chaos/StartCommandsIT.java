package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CommandLine;
import io.quorate.chaos.cluster.ServerProcess;
import io.quorate.harness.os.Ports;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A primary and replicas, started by the lines and files of the guides of Nexus, Synap and
 * Vectorizer. Only hosts, ports and the prefix of variables are ours.
 */
class StartCommandsIT {
  private static final Duration SOON = Duration.ofMinutes(3);

  @TempDir Path folder;
  private final int primaryPort = Ports.block();
  private final int replicaPort = Ports.block();
  private final List<ServerProcess> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(ServerProcess::close);
  }

  @Test
  void oneLineStartsAPrimaryAndAnotherItsReplica() {
    type(
        """
        QUORATE_REPLICATION_ROLE=master \\
        QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:%d \\
        ./quorate-server\
        """
            .formatted(primaryPort));
    var replica =
        type(
            """
            QUORATE_REPLICATION_ROLE=replica \\
            QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:%d \\
            QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:%d \\
            ./quorate-server\
            """
                .formatted(replicaPort, primaryPort));
    awaitReplica();
    assertEquals(0, quorate("kv", "put", "user:1", "John Doe").code());

    // With the data of a replica it stays one, whatever the line says.
    Shell.run("kill", Long.toString(replica.pid()));
    replica.awaitExit(SOON);
    type(
        """
        QUORATE_REPLICATION_ROLE=master \\
        QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:%d \\
        ./quorate-server\
        """
            .formatted(replicaPort));
    awaitReplica();
    var read = quorate("kv", "get", "user:1", "--preference", "secondary", "-o", "json").json();
    assertEquals("John Doe", read.path("value").asText());
    assertEquals("127.0.0.1-" + replicaPort, read.path("evidence").path("node").asText());
  }

  @Test
  void settingsSentByHttpAreKeptForTheNextStart() throws IOException {
    type(
        "REPLICATION_ROLE=master REPLICATION_BIND_ADDRESS=127.0.0.1:%d ./quorate-server"
            .formatted(primaryPort));
    awaitServing(primaryPort);
    var answer =
        Shell.run(
            "bash",
            "-c",
            """
            curl -sS -X POST http://localhost:%d/replication/configure \\
              -H "Content-Type: application/json" \\
              -d '{
                "role": "master",
                "bind_address": "127.0.0.1:%d",
                "heartbeat_interval": 7
              }'\
            """
                .formatted(primaryPort + 2, primaryPort));
    assertEquals(
        "{\"success\":true,\"role\":\"Master\",\"message\":\"Replication configured successfully."
            + " Server restart required.\"}",
        answer);
    var kept = folder.resolve("quorate-" + primaryPort).resolve("configured.yaml");
    assertTrue(Files.readString(kept).contains("7"), kept::toString);
  }

  @Test
  void theDataOfAPrimaryDoesNotJoinAnother() {
    var line = "REPLICATION_ROLE=master REPLICATION_BIND_ADDRESS=127.0.0.1:%d ./quorate-server";
    type(line.formatted(primaryPort));
    var second = type(line.formatted(replicaPort));
    awaitServing(replicaPort);
    awaitServing(primaryPort);
    second.close();
    var joining =
        type(
            "REPLICATION_ROLE=replica REPLICATION_BIND_ADDRESS=127.0.0.1:%d REPLICATION_MASTER_ADDRESS=127.0.0.1:%d ./quorate-server"
                .formatted(replicaPort, primaryPort));
    assertEquals(2, joining.awaitExit(SOON), this::log);
    assertTrue(log().contains("belongs to another cluster"), this::log);
  }

  @Test
  void whatDoesNotFitIsToldAtOnce() {
    var wrong =
        type(
            """
            QUORATE_REPLICATION_ROLE=master \\
            QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:1 \\
            QUORATE_REPLICATION_MODE=eventual \\
            QUORATE_REPLICATION_HEARTBEAT_MS=often \\
            ./quorate-server\
            """);
    assertEquals(2, wrong.awaitExit(SOON), this::log);
    for (var key : List.of("replication.mode: ", "replication.heartbeat_ms: ")) {
      assertTrue(log().contains(key), this::log);
    }
  }

  private ServerProcess type(String line) {
    var server = new CommandLine(folder).type(line, folder.resolve("log"));
    servers.add(server);
    return server;
  }

  private CommandLine.Ended quorate(String... arguments) {
    return quorate(primaryPort, arguments);
  }

  private CommandLine.Ended quorate(int port, String... arguments) {
    var all = new ArrayList<>(List.of("--endpoints", "127.0.0.1:" + port));
    all.addAll(List.of(arguments));
    return new CommandLine(folder).run(all.toArray(String[]::new));
  }

  private void awaitServing(int port) {
    Await.until(
        "a writable cluster at " + port,
        SOON,
        () -> quorate(port, "status", "-o", "json").code() == 0,
        this::log);
  }

  private void awaitReplica() {
    Await.until(
        "a running replica",
        SOON,
        () -> {
          var status = quorate("status", "-o", "json");
          if (status.code() != 0) {
            return false;
          }
          for (var node : status.json().path("nodes")) {
            if (node.path("id").asText().endsWith("-" + replicaPort)
                && !node.path("voter").asBoolean(true)
                && node.path("state").asText().equals("running")) {
              return true;
            }
          }
          return false;
        },
        this::log);
  }

  private String log() {
    try {
      return Files.readString(folder.resolve("log"));
    } catch (IOException e) {
      return e.toString();
    }
  }
}
