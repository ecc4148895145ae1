package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.chaos.planted.Bug;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a node with an unrecoverable startup problem exits promptly with a clear error
 * message.
 */
class BadStartIT {
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(15);

  @Test
  void reportsAPortInUse() throws Exception {
    var cluster = singleNode().build();
    var address = cluster.node(1).address();
    var port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      assertStartupFails(cluster, Integer.toString(socket.getLocalPort()));
    }
  }

  @Test
  void exitsAfterAnUnexpectedStartupFailure() throws Exception {
    var cluster = singleNode().program(InjectedBugs.server(Bug.FAILED_START)).build();
    var node = cluster.node(1);
    node.start();
    assertEquals(1, node.awaitExit(EXIT_TIMEOUT), () -> node.log().tail(20));
    assertTrue(String.join("\n", node.log().lines()).contains("IllegalStateException: planted"));
    ClusterBuilder.discard(cluster);
  }

  @Test
  void rejectsAnUntestedRatisVersion(@TempDir Path classes) throws Exception {
    var module =
        Files.createDirectories(classes.resolve("META-INF/maven/org.apache.ratis/ratis-grpc"));
    Files.writeString(module.resolve("pom.properties"), "version=3.2.1");
    // The runnable jar ignores -cp, so this is the only way to precede its libraries.
    assertStartupFails(
        singleNode().jvm(List.of("-Xbootclasspath/a:" + classes)), "ratis-grpc 3.2.1");
  }

  @Test
  void reportsADataDirectoryInUse() throws Exception {
    singleNode()
        .inProcess()
        .run(running -> {
          var data = running.node(1).data().toString();
          assertStartupFails(singleNode().set("node.data_dir", data), data, "use");
        });
  }

  @Test
  void rejectsTheDataDirectoryOfAnotherCluster() throws Exception {
    singleNode()
        .inProcess()
        .run(cluster -> {
          var data = cluster.node(1).data().toString();
          cluster.node(1).terminate();
          assertStartupFails(
              singleNode().set("node.data_dir", data).set("cluster", "elsewhere"),
              data,
              "\"quorate\"",
              "\"elsewhere\"");
          cluster.node(1).start();
        });
  }

  @Test
  void singleNodeThatLostItsStateAdvisesARestore() throws Exception {
    singleNode()
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .allowErrors("cannot start")
        .run(cluster -> {
          var node = cluster.node(1);
          try (var load = BackgroundWriters.start(cluster.client(), 4, 64 << 10)) {
            Await.until(
                "the log is purged",
                Cluster.TIMEOUT,
                () -> cluster.status(node).raft().logStartIndex() > 1,
                () -> load.ledger() + "; " + cluster.describe());
          }
          node.terminate();
          node.wipeState();
          node.start();
          assertEquals(1, node.awaitExit(EXIT_TIMEOUT), () -> node.log().tail(20));
          assertTrue(node.log().tail(5).contains("Restore the directory"));

          node.wipe();
          node.start();
          cluster.recreateClient().awaitAllServing();
        });
  }

  private static ClusterBuilder singleNode() {
    return Cluster.named("bad-start").nodes(1);
  }

  private static void assertStartupFails(ClusterBuilder builder, String... expectedFragments) {
    assertStartupFails(builder.build(), expectedFragments);
  }

  private static void assertStartupFails(Cluster cluster, String... expectedFragments) {
    var node = cluster.node(1);
    node.start();
    var code = node.awaitExit(EXIT_TIMEOUT);
    var log = String.join("\n", node.log().lines());
    assertTrue(code == 1 || code == 2, () -> "exit code " + code + ": " + log);
    for (var fragment : expectedFragments) {
      assertTrue(log.contains(fragment), () -> "the log does not mention " + fragment + ": " + log);
    }
    assertTrue(!log.contains("\tat "), () -> "the log should not contain a stack trace: " + log);
    ClusterBuilder.discard(cluster);
  }
}
