package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.api.KvApi;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FatalErrorTest {
  @TempDir Path directory;

  @Test
  void anErrorHaltsOnlyTheNodeThatOwnsTheThread() throws Exception {
    var hostHandler = Thread.getDefaultUncaughtExceptionHandler();
    var fail = new AtomicBoolean();
    var config = NodeConfig.load(null, Map.of(), settings("a"));
    var otherConfig = NodeConfig.load(null, Map.of(), settings("b"));
    try (var node = new Node(config.withInterceptors(List.of(failingTask(fail::get))));
        var other = new Node(otherConfig)) {
      node.start();
      other.start();
      await().until(() -> node.notReadyReason().isEmpty() && other.notReadyReason().isEmpty());
      assertEquals(200, get(config, "/livez").statusCode());

      fail.set(true);

      await().until(() -> get(config, "/livez").statusCode() == 503);
      await().untilAsserted(() -> assertPortClosed(config.get(NetworkSettings.RAFT_PORT)));
      assertTrue(get(config, "/livez").body().contains("injected"));
      assertEquals(503, get(config, "/readyz").statusCode());
      assertEquals("halted", node.status().getState());
      assertEquals(200, get(otherConfig, "/livez").statusCode());
      assertEquals(Optional.empty(), other.notReadyReason());
      assertSame(hostHandler, Thread.getDefaultUncaughtExceptionHandler());
    }
    assertPortClosed(config.get(NetworkSettings.HTTP_PORT));
  }

  @Test
  void aStandaloneServerExitsWithStatus1() throws Exception {
    var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp"));
    command.addAll(List.of(System.getProperty("java.class.path"), FailingServer.class.getName()));
    settings("a").forEach((key, value) -> command.addAll(List.of("--set", key + "=" + value)));
    var log = directory.resolve("log");
    var process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertTrue(process.waitFor(90, TimeUnit.SECONDS), "the process is still running");
      assertEquals(1, process.exitValue());
      assertTrue(Files.readString(log).contains("fatal error in thread"), Files.readString(log));
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  /** A server in which a foreign thread, such as one started by a library, throws an error. */
  static final class FailingServer {
    private FailingServer() {}

    public static void main(String[] arguments) {
      KvApi.Interceptor failing =
          api -> {
            Thread.startVirtualThread(
                () -> {
                  throw new AssertionError("injected");
                });
            return api;
          };
      System.exit(Main.run(arguments, List.of(failing)));
    }
  }

  /**
   * Starts a periodic task that can be made to fail. The task starts while the node opens its Raft
   * group, just as the node's own periodic tasks do.
   */
  private static KvApi.Interceptor failingTask(BooleanSupplier fail) {
    return api -> {
      var _ =
          new BackgroundTask(
                  "failing-task",
                  () -> {
                    if (fail.getAsBoolean()) {
                      throw new AssertionError("injected");
                    }
                  })
              .every(Duration.ofMillis(10));
      return api;
    };
  }

  private Map<String, String> settings(String name) {
    int grpcPort = TestPorts.next();
    return Map.of(
        "node.name",
        name,
        "node.data_dir",
        directory.resolve(name).toString(),
        "listen.grpc_port",
        Integer.toString(grpcPort),
        "listen.raft_port",
        Integer.toString(TestPorts.next()),
        "listen.http_port",
        Integer.toString(TestPorts.next()),
        "members",
        name + "=127.0.0.1:" + grpcPort,
        "membership.bootstrap_delay",
        "0s",
        "election.warm_up",
        "false");
  }

  private static void assertPortClosed(int port) {
    assertThrows(
        IOException.class, () -> new Socket(InetAddress.getLoopbackAddress(), port).close());
  }

  private static HttpResponse<String> get(NodeConfig node, String path) throws Exception {
    try (var client = HttpClient.newHttpClient()) {
      var request = HttpRequest.newBuilder(URI.create("http://" + node.httpAddress() + path));
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  /**
   * Returns an Awaitility condition factory that leaves the JVM's uncaught exception handler in
   * place. By default, Awaitility would replace it.
   */
  private static ConditionFactory await() {
    return Awaitility.await().dontCatchUncaughtExceptions().atMost(Duration.ofSeconds(60));
  }
}
