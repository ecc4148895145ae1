package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.PortAllocator;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests compatibility with three other products (Nexus, Synap and Vectorizer) by starting a primary
 * and replicas with the commands and files from their guides. Only hosts, ports and the environment
 * variable prefix are changed. Also tests the start without any configuration.
 */
class StartCommandsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Each poll starts curl or a client, which takes CPU time from the nodes that are starting. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** Settings that save CPU time and disk writes in short-lived nodes. */
  private static final String TEST_SETTINGS =
      "QUORATE_ELECTION_WARM_UP=false QUORATE_DISK_BALLAST_BYTES=1MiB ";

  @TempDir Path tempDir;
  private final int primaryPort = PortAllocator.block();
  private final int replicaPort = PortAllocator.block();
  private final List<NodeProcess> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(NodeProcess::close);
  }

  @Test
  void aServerWithoutSettingsServesAPutAndKeepsItsData() {
    // The first start uses the real launcher, and therefore the production JVM options.
    var launcher =
        "JAVA_HOME='%s' '%s'"
            .formatted(
                System.getProperty("java.home"), Path.of("../quorate-server").toAbsolutePath());
    try (var _ = startDevelopmentNode(launcher)) {
      assertTrue(log().contains("single development node"), this::log);
      assertTrue(log().contains(tempDir.resolve("quorate-7400").toString()), this::log);
      InProcessCli.run("kv", "put", "greeting", "hello", "--timeout", "60s").expect(0);
    }
    startDevelopmentNode("./quorate-server");
    assertEquals(
        "hello",
        InProcessCli.run("kv", "get", "greeting", "--timeout", "60s").expect(0).out().strip());
  }

  @Test
  void oneCommandEachStartsAPrimaryAndAReplica() {
    startServer(
        """
        QUORATE_REPLICATION_ROLE=master \\
        QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:%d \\
        ./quorate-server\
        """
            .formatted(primaryPort));
    var replica =
        startServer(
            """
            QUORATE_REPLICATION_ROLE=replica \\
            QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:%d \\
            QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:%d \\
            ./quorate-server\
            """
                .formatted(replicaPort, primaryPort));
    awaitReplica();
    assertEquals(0, quorate("kv", "put", "user:1", "John Doe").code());

    // A node with a replica's data directory stays a replica, regardless of the configured role.
    Shell.run("kill", Long.toString(replica.pid()));
    replica.awaitExit(TIMEOUT);
    startServer(
        """
        QUORATE_REPLICATION_ROLE=master \\
        QUORATE_REPLICATION_BIND_ADDR=127.0.0.1:%d \\
        ./quorate-server\
        """
            .formatted(replicaPort));
    awaitReplica();
    var read = quorate("kv", "get", "user:1", "--preference", "secondary", "-o", "json").json();
    assertEquals("John Doe", read.path("value").asText());
    assertEquals("127.0.0.1-" + replicaPort, read.path("header").path("node").asText());
  }

  /** Each host is a loopback address with its own working directory. */
  @Test
  void synapsManualFailoverKeepsTheData() throws IOException {
    var master = startSynapNode(2, 2);
    var replicas = List.of(startSynapNode(3, 2), startSynapNode(4, 2));
    awaitResponse(2, "/replication/status", "\"connected_replicas\":2");
    // A replica is connected before it is in sync, and only then can it take over without loss.
    var allInSync = Pattern.compile("write quorum of 2 among \\S+, \\S+, ");
    poll("three members in sync", () -> allInSync.matcher(log()).find());
    awaitResponse(2, "/kv/set", "\"success\":true", "-d", "{\"key\":\"k\",\"value\":\"John Doe\"}");

    master.close();
    awaitResponse(3, "/replication/promote", "\"done\":true", "-d", "{}");
    replicas.forEach(NodeProcess::close);
    var hosts = List.of(3, 4, 2);
    for (int host : hosts) {
      startSynapNode(host, 3);
    }

    for (int host : hosts) {
      awaitResponse(host, "/kv/get/k", "John Doe");
    }
    awaitResponse(3, "/kv/set", "\"success\":true", "-d", "{\"key\":\"k\",\"value\":\"Jane Doe\"}");
    assertEquals(3, log().lines().filter(line -> line.contains("New identity")).count(), this::log);
  }

  @Test
  void settingsSentByHttpAreKeptForTheNextStart() throws IOException {
    startServer(
        "REPLICATION_ROLE=master REPLICATION_BIND_ADDRESS=127.0.0.1:%d ./quorate-server"
            .formatted(primaryPort));
    awaitServing(primaryPort);
    var response =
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
        response);
    var savedSettings = tempDir.resolve("quorate-" + primaryPort).resolve("configured.yaml");
    assertTrue(Files.readString(savedSettings).contains("7"), savedSettings::toString);
  }

  @Test
  void primaryCannotJoinAnotherClusterWithItsData() {
    var line = "REPLICATION_ROLE=master REPLICATION_BIND_ADDRESS=127.0.0.1:%d ./quorate-server";
    startServer(line.formatted(primaryPort));
    var second = startServer(line.formatted(replicaPort));
    awaitServing(replicaPort);
    awaitServing(primaryPort);
    second.close();
    var joining =
        startServer(
            "REPLICATION_ROLE=replica REPLICATION_BIND_ADDRESS=127.0.0.1:%d REPLICATION_MASTER_ADDRESS=127.0.0.1:%d ./quorate-server"
                .formatted(replicaPort, primaryPort));
    assertEquals(2, joining.awaitExit(TIMEOUT), this::log);
    assertTrue(log().contains("belongs to another cluster"), this::log);
  }

  @Test
  void aPrimaryWithNewPortsDoesNotBootstrapNextToItsData() {
    var line = "REPLICATION_ROLE=master REPLICATION_BIND_ADDRESS=127.0.0.1:%d ./quorate-server";
    try (var _ = startServer(line.formatted(primaryPort))) {
      quorate("kv", "put", "k", "v", "--timeout", "60s").expect(0);
    }
    var data = tempDir.resolve("quorate-" + primaryPort);
    assertEquals(2, startServer(line.formatted(replicaPort)).awaitExit(TIMEOUT), this::log);
    assertTrue(log().contains("set node.data_dir to " + data), this::log);
    var replica =
        "REPLICATION_ROLE=replica QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:1 QUORATE_LISTEN_BASE_PORT=%d ./quorate-server"
            .formatted(replicaPort);
    assertEquals(2, startServer(replica).awaitExit(TIMEOUT), this::log);
    assertTrue(log().contains("would start as a new member"), this::log);
    assertTrue(Files.notExists(tempDir.resolve("quorate-" + replicaPort)));

    startServer("QUORATE_NODE_DATA_DIR=" + data + " " + line.formatted(replicaPort));
    assertEquals(
        "v", quorate(replicaPort, "kv", "get", "k", "--timeout", "60s").expect(0).out().strip());
  }

  @Test
  void reportsAllInvalidSettingsTogether() {
    var wrong =
        startServer(
            """
            QUORATE_REPLICATION_ROLE=master \\
            QUORATE_REPLICATION_MASTER_ADDR=127.0.0.1:1 \\
            QUORATE_REPLICATION_MODE=eventual \\
            QUORATE_REPLICATION_HEARTBEAT_MS=often \\
            ./quorate-server\
            """);
    assertEquals(2, wrong.awaitExit(TIMEOUT), this::log);
    for (var key : List.of("replication.mode: ", "replication.heartbeat_ms: ")) {
      assertTrue(log().contains(key), this::log);
    }
  }

  private NodeProcess startServer(String line) {
    return start(tempDir, TEST_SETTINGS + line);
  }

  private NodeProcess start(Path directory, String line) {
    var server = new CliRunner(directory).runInShell(line, tempDir.resolve("log"));
    servers.add(server);
    return server;
  }

  /** Starts a node on 127.0.0.HOST with Synap's file for a master or a replica. */
  private NodeProcess startSynapNode(int host, int master) throws IOException {
    var directory = Files.createDirectories(tempDir.resolve("host" + host));
    Files.writeString(
        directory.resolve("synap.yaml"),
        """
        server: {host: 127.0.0.%d, port: %d}
        replication: {enabled: true, role: %s, %s: "127.0.0.%d:%d"}
        """
            .formatted(
                host,
                primaryPort,
                host == master ? "master" : "replica",
                host == master ? "replica_listen_address" : "master_address",
                master,
                primaryPort + 1));
    return start(directory, TEST_SETTINGS + "./quorate-server --config synap.yaml");
  }

  /** Repeats an HTTP request to 127.0.0.HOST until it succeeds with the expected text. */
  private void awaitResponse(int host, String path, String expected, String... curlOptions) {
    var curl =
        "curl -sS --fail-with-body -H 'Content-Type: application/json' \"$@\" http://127.0.0.%d:%d%s 2>&1 || true"
            .formatted(host, primaryPort, path);
    var command = new ArrayList<>(List.of("bash", "-c", curl, "bash"));
    command.addAll(List.of(curlOptions));
    poll(
        "%s from %s on host %d".formatted(expected, path, host),
        () -> {
          var response = Shell.run(command.toArray(String[]::new));
          var failed = response.contains("curl: (");
          assertTrue(!failed && response.contains(expected), () -> response + "\n" + log());
          return true;
        });
  }

  /** Waits for the node's own log, so that the test never writes to another server on its port. */
  private NodeProcess startDevelopmentNode(String command) {
    var logged = log().lines().filter(line -> line.contains("n1 is up")).count();
    var server = start(tempDir, command);
    poll(
        "a development node",
        () -> log().lines().filter(line -> line.contains("n1 is up")).count() > logged);
    return server;
  }

  private CliRunner.Result quorate(String... arguments) {
    return quorate(primaryPort, arguments);
  }

  private CliRunner.Result quorate(int port, String... arguments) {
    var all = new ArrayList<>(List.of("--endpoints", "127.0.0.1:" + port));
    all.addAll(List.of(arguments));
    return InProcessCli.run(all.toArray(String[]::new));
  }

  private void awaitServing(int port) {
    poll("a writable cluster at " + port, () -> quorate(port, "status", "-o", "json").code() == 0);
  }

  private void awaitReplica() {
    poll(
        "a running replica",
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
        });
  }

  private void poll(String description, Callable<Boolean> condition) {
    await(description)
        .atMost(TIMEOUT)
        .pollInterval(POLL_INTERVAL)
        .ignoreExceptions()
        .untilAsserted(() -> assertTrue(condition.call(), this::log));
  }

  private String log() {
    try {
      return Files.readString(tempDir.resolve("log"));
    } catch (IOException e) {
      return e.toString();
    }
  }
}
