package io.quorate.e2e.node;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.util.stream.Collectors.joining;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.proto.v1.Consistency;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs nodes that find each other by name, each with its own hosts file. Their JVMs have a proxy
 * that refuses all connections, which they must not use.
 */
@Timeout(180)
class NameServerOutageIT {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);

  @TempDir Path hostsFiles;

  @Test
  void aNodeReconnectsWhileLookupsHangOrFailAndThenFollowsAChangedAddress() throws Exception {
    Cluster.named("name-server-outage")
        .jvm(List.of("-Dhttps.proxyHost=127.0.0.1", "-Dhttps.proxyPort=1"))
        .environment(node ->
            Map.of(
                "JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file=" + hostsFiles + "/" + node.get("NODE")))
        .beforeStart(this::useNames)
        .run(cluster -> {
          // The test's clients know neither the names nor the changed address.
          cluster.checkSafetyOnly();
          var leader = cluster.leader();
          var first = cluster.followers().get(0);
          var second = cluster.followers().get(1);
          awaitServes(first);

          try (var _ = hangLookups(leader)) {
            first.kill();
            replaceFollower(leader, second, first);
            awaitServes(first);
            replaceHosts(leader, List.of());
          }
          replaceFollower(leader, first, second);

          for (var node : cluster.nodes()) {
            replaceHosts(node, hosts(cluster, Map.of(first, "127.0.0.2")));
          }
          first.start("listen.host=127.0.0.2");
          second.kill();
          awaitServes(leader);
        });
  }

  /** Makes the leader's quorum depend on new connections to a follower that it has lost. */
  private static void replaceFollower(ClusterNode leader, ClusterNode running, ClusterNode killed) {
    killed.start();
    killed.awaitReady();
    running.kill();
    awaitServes(leader);
  }

  private void useNames(Cluster cluster) throws IOException {
    var members =
        cluster.nodes().stream()
            .map(node -> "%s=%s:%d".formatted(node.name(), hostName(node), node.port()))
            .collect(joining(","));
    for (var node : cluster.nodes()) {
      node.set("advertise_host", hostName(node)).set("members", members);
      replaceHosts(node, hosts(cluster, Map.of()));
    }
  }

  private static String hostName(ClusterNode node) {
    return node.name() + ".test";
  }

  private static List<String> hosts(Cluster cluster, Map<ClusterNode, String> changed) {
    return cluster.nodes().stream()
        .map(node -> changed.getOrDefault(node, "127.0.0.1") + " " + hostName(node))
        .toList();
  }

  private void replaceHosts(ClusterNode reader, List<String> lines) throws IOException {
    var next = Files.write(hostsFiles.resolve("next"), lines);
    Files.move(next, hostsFiles.resolve(reader.name()), ATOMIC_MOVE);
  }

  /** Replaces the node's hosts file with a pipe, which blocks lookups until it is closed. */
  private RandomAccessFile hangLookups(ClusterNode node) throws Exception {
    var pipe = hostsFiles.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    var writer = new RandomAccessFile(pipe.toFile(), "rw");
    Files.move(pipe, hostsFiles.resolve(node.name()), ATOMIC_MOVE);
    return writer;
  }

  private static void awaitServes(ClusterNode node) {
    await(node + " serves a write and a linearizable read")
        .atMost(Duration.ofSeconds(30))
        .ignoreExceptions()
        .untilAsserted(() -> {
          var value = UUID.randomUUID().toString();
          node.direct().put("key", value, REQUEST_TIMEOUT);
          var read = node.direct().get("key", Consistency.LINEARIZABLE, REQUEST_TIMEOUT);
          assertEquals(Optional.of(value), read.value());
        });
  }
}
