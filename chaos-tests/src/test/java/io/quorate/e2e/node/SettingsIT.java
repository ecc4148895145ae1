package io.quorate.e2e.node;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.cli.ExitCode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.harness.os.Shell;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests how running nodes report and apply changes to their configuration. */
@Timeout(120)
class SettingsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void statusFollowsAChangeThroughTheCluster() throws Exception {
    var cluster =
        clusters.start(
            Cluster.named("settings").inProcess().nodes(2).primary("async").mirror("m1", "n1"));
    cluster.start("m1");
    var primary = cluster.node("n1");
    String original = Files.readString(primary.config());
    String change = "limits.value_bytes: 1KiB\nembedder.timeout: 30s\n"; // 30s is the default.
    for (String name : List.of("n1", "n2", "m1")) {
      Files.writeString(cluster.node(name).config(), change, APPEND);
    }
    String pending = ": a restart is pending to apply limits.value_bytes";
    awaitWarnings(primary, "m1, n1, n2" + pending);

    Files.writeString(
        cluster.node("n2").config(), "replication.on_demotion: true s3cret\n", APPEND);
    awaitWarnings(
        primary,
        "m1, n1" + pending,
        "n2: a restart is pending to apply replication.on_demotion, limits.value_bytes");
    cluster.stop("n2");
    assertContains(run(primary, "config show").expect(ExitCode.FAILED).err(), "n2: cannot connect");
    cluster.start("n2");
    String differs =
        "limits.value_bytes should be equal on all members, but is 1536KiB on n1; 1KiB on n2 (only"
            + " the leader's value is in effect)";
    awaitWarnings(primary, "m1, n1" + pending, differs);
    // A rolling restart passes through this state, so the cluster must count as healthy.
    await().until(() -> run(primary, "status --check").code() == ExitCode.OK);
    assertContains(
        run(primary, "config show limits").expect(ExitCode.OK).out(),
        "1536KiB on n1, m1; 1KiB on n2");
    assertFalse(run(primary, "config show -o json").expect(ExitCode.OK).out().contains("s3cret"));
    run(primary, "config show limit").expect(ExitCode.USAGE);
    assertContains(run(primary, "config show --node n9").err(), "no node n9");
    assertContains(
        run(primary, "config log-level debug").expect(ExitCode.FAILED).err(), "embedded");

    Files.writeString(primary.config(), original + "session.ttl: s3cret\n");
    awaitWarnings(
        primary,
        "m1" + pending,
        "n1: the configuration has become invalid, so a restart would fail; see the node's log",
        differs);
    Files.writeString(primary.config(), original);
    awaitWarnings(primary, "m1" + pending, differs);
  }

  @Test
  void sighupReloadsTheConfigurationAndResetsTheLogLevel() throws Exception {
    var cluster = clusters.start(Cluster.named("sighup").nodes(1));
    var node = cluster.node(1);
    hangUp(node);
    assertEquals("n1  info\n", run(node, "config log-level").expect(ExitCode.OK).out());
    run(node, "config log-level trace").expect(ExitCode.USAGE);
    assertEquals("n1  debug\n", run(node, "config log-level debug --node n1").out());
    assertContains(run(node, "config show log.level").out(), "debug");
    var audit = node.data().resolve("audit.log");
    await()
        .ignoreExceptions()
        .untilAsserted(() -> assertContains(Files.readString(audit), "\"level\":\"debug\""));

    node.client().kv().put("k", "s3cret");
    try (var http = cluster.security().newHttpClient()) {
      var put =
          HttpRequest.newBuilder(cluster.security().uri(node, "/v1/keys/k"))
              .header("Content-Type", "application/json")
              .header("Cookie", "s3cret")
              .PUT(BodyPublishers.ofString("{\"value\":\"s3cret\"}"));
      assertEquals(200, http.send(put.build(), BodyHandlers.discarding()).statusCode());
    }
    hangUp(node);
    assertTrue(node.log().contains("DEBUG ConfigMonitor"));
    assertFalse(node.log().contains("s3cret"));
    assertEquals("n1  info\n", run(node, "config log-level").out());

    Files.writeString(node.config(), "log.level: warn\n", APPEND);
    await().until(() -> run(node, "config log-level").out(), "n1  warn\n"::equals);
    awaitWarnings(node);
  }

  @Test
  void aVectorIndexNeedsARestartIfTheLauncherOmittedTheVectorApi() {
    var cluster =
        clusters.start(
            Cluster.named("vector-api")
                .nodes(1)
                .mirror("m1", "n1")
                .jvm(List.of("-Dquorate.vectorApiOmitted=true")));
    cluster.start("m1");
    var node = cluster.node(1);
    var documents = node.client().collection("documents");
    documents.create(CollectionOptions.vectors(1, DistanceMetric.EUCLIDEAN));
    // These are enough documents for an index, which is built quickly because the vectors are
    // equal.
    IntStream.range(0, 2_000)
        .mapToObj(i -> Document.of("d" + i, new float[] {1}, Map.of()))
        .gather(Gatherers.windowFixed(500))
        .forEach(documents::insert);
    awaitWarnings(
        node,
        "m1, n1: a restart is pending to apply the Vector API (which speeds up vector indexes)");

    documents.drop();
    awaitWarnings(node);
  }

  private static void hangUp(ClusterNode node) {
    long reloads = node.log().count("reloaded the configuration");
    Shell.run("sh", "-c", "kill -HUP " + node.pid());
    await()
        .atMost(TIMEOUT)
        .until(() -> !node.isRunning() || node.log().count("reloaded the configuration") > reloads);
    assertTrue(node.isRunning(), "SIGHUP stopped the node");
  }

  private static void awaitWarnings(ClusterNode node, String... expected) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertEquals(List.of(expected), node.client().admin().status().health().warnings()));
  }

  private static Result run(ClusterNode node, String line) {
    return InProcessCli.run((line + " --endpoints=" + node.address()).split(" ", -1));
  }

  private static void assertContains(String text, String part) {
    assertTrue(text.contains(part), text);
  }
}
