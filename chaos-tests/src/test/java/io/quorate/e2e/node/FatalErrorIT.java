package io.quorate.e2e.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ServerProgram;
import io.quorate.server.Main;
import io.quorate.server.api.KvApi;
import io.quorate.server.concurrent.BackgroundTask;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class FatalErrorIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void anErrorHaltsOnlyTheNodeThatOwnsTheThread() throws Exception {
    var hostHandler = Thread.getDefaultUncaughtExceptionHandler();
    var fail = new AtomicBoolean();
    var node =
        clusters
            .start(singleNode().inProcess().beforeStart(it -> addFailingTask(it, fail)))
            .node(1);
    var other = clusters.start(singleNode().inProcess()).node(1);
    assertTrue(node.httpGet("/livez").startsWith("200"));

    fail.set(true);

    await().until(() -> node.httpGet("/livez").startsWith("503"));
    await().untilAsserted(() -> assertPortClosed(node.port() + 1));
    assertTrue(node.httpGet("/livez").contains("injected"));
    assertTrue(node.httpGet("/readyz").startsWith("503"));
    assertEquals("halted", node.server().status().getState());
    assertTrue(other.httpGet("/livez").startsWith("200"));
    assertEquals(Optional.empty(), other.server().notReadyReason());
    assertSame(hostHandler, Thread.getDefaultUncaughtExceptionHandler());
    node.terminate();
    assertPortClosed(node.port() + 2);
  }

  @Test
  void aStandaloneServerExitsWithStatus1() throws Exception {
    var classes =
        Path.of(FailingServer.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    var program =
        new ServerProgram(
            Optional.empty(), Optional.of(classes), FailingServer.class.getName(), List.of());
    var node = clusters.create(singleNode().program(program)).node(1);
    node.start();
    assertEquals(1, node.awaitExit(Duration.ofSeconds(90)));
    assertTrue(node.log().contains("fatal error in thread"), () -> node.log().tail(20));
  }

  private static ClusterBuilder singleNode() {
    return Cluster.named("fatal-error")
        .nodes(1)
        .set("membership.bootstrap_delay", "0s")
        .allowErrors("fatal error in thread");
  }

  /** A server in which a foreign thread, such as one started by a library, throws an error. */
  static final class FailingServer {
    private FailingServer() {}

    public static void main(String[] arguments) {
      KvApi.Interceptor failing =
          api -> {
            Thread.startVirtualThread(() -> {
              throw new AssertionError("injected");
            });
            return api;
          };
      System.exit(Main.run(arguments, List.of(failing)));
    }
  }

  /**
   * Adds a periodic task that can be made to fail once. The task starts while the node opens its
   * Raft group, just as the node's own periodic tasks do.
   */
  private static void addFailingTask(Cluster cluster, AtomicBoolean fail) {
    BackgroundTask.Work work =
        () -> {
          if (fail.getAndSet(false)) {
            throw new AssertionError("injected");
          }
        };
    KvApi.Interceptor startTask =
        api -> {
          cluster.onClose(
              new BackgroundTask("failing-task", work).every(Duration.ofMillis(10))::close);
          return api;
        };
    cluster.node(1).intercept(startTask);
  }

  private static void assertPortClosed(int port) {
    assertThrows(
        IOException.class, () -> new Socket(InetAddress.getLoopbackAddress(), port).close());
  }

  /**
   * Returns an Awaitility condition factory that leaves the JVM's uncaught exception handler in
   * place. By default, Awaitility would replace it.
   */
  private static ConditionFactory await() {
    return Awaitility.await().dontCatchUncaughtExceptions();
  }
}
