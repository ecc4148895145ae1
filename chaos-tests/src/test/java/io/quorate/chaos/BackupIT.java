package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.WrongClusterException;
import io.quorate.store.DurableFiles;
import io.quorate.testing.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the disaster recovery procedure in docs/runbooks/data-loss.md. All machines are lost, and
 * the cluster is restored from backups that were created under load while their source nodes were
 * being killed.
 */
class BackupIT {
  private static final int ROUNDS = TestScale.of(1, 34);
  private static final int WRITERS = 4;

  /**
   * The startup timeout. It is long because nodes start slowly while the writers saturate the CPUs.
   */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  @Test
  // The timeout is long because the full-scale run creates 100 backups, possibly on a busy
  // machine.
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void restoresAllDataAfterLosingEveryNode() throws Exception {
    var builder = Cluster.named("backup");
    if (!TestScale.isFull()) builder.inProcess();
    builder
        // Limit the size of the change log (the stored history of recent writes), which would
        // otherwise double the size of each backup.
        .set("change_log.bytes", "16MiB")
        .run(this::loseAllNodesAndRestore);
  }

  private void loseAllNodesAndRestore(Cluster cluster) throws Exception {
    var repository = cluster.directory().resolve("backups");
    try (var oldClient = cluster.clientBuilder().build();
        var load = BackgroundWriters.start(oldClient, WRITERS, 256).paced()) {
      for (var round = 0; round < ROUNDS; round++) {
        for (var node : cluster.nodes()) {
          load.awaitAcknowledged(50);
          if (node == cluster.node(1 + round % 3)) {
            killDuringBackup(cluster, repository, node);
          }
          InProcessCli.run(create(cluster, repository, node)).expect(0);
        }
      }
      load.stop();
      var last = InProcessCli.run(create(cluster, repository, cluster.leader())).expect(0).json();
      var all =
          InProcessCli.run("backup", "list", repository.toString(), "-o", "json").expect(0).json();
      for (var backup : all) {
        assertRestorable(cluster, repository, backup);
      }
      cluster.nodes().forEach(ClusterNode::kill);
      cluster.nodes().forEach(ClusterNode::wipe);
      var first = cluster.node(1);
      var restored = InProcessCli.run(restore(repository, first)).expect(0).json();
      assertEquals(last.get("digest"), restored.get("digest"));
      cluster.nodes().forEach(ClusterNode::start);
      cluster.recreateClient().awaitAllServing(START_TIMEOUT);
      load.verify(cluster);
      assertThrows(WrongClusterException.class, () -> oldClient.kv().get("k"));
      TestLog.line(
          "restored %d backups; final restore %s: %s", all.size(), restored, load.ledger());
    }
  }

  /**
   * Kills and restarts the source node while a backup is copying from it. That backup may succeed
   * or fail, but every backup in the repository afterward must be restorable.
   */
  private static void killDuringBackup(Cluster cluster, Path repository, ClusterNode source)
      throws Exception {
    // At this rate, the copy cannot finish before the kill.
    source.kill();
    source.start("snapshot.rate_bytes_per_second=1B");
    cluster.awaitAllServing(START_TIMEOUT);

    var backup =
        CompletableFuture.supplyAsync(
            () -> InProcessCli.run(create(cluster, repository, source)),
            Thread.ofPlatform().daemon()::start);
    Await.until(
        source + " is being backed up",
        Cluster.TIMEOUT,
        () -> isBeingBackedUp(source) || backup.isDone(),
        cluster::describe);
    assertFalse(backup.isDone(), () -> "the backup ended early: " + backup.join());
    source.kill();
    assertTrue(isBeingBackedUp(source), "the backup released its snapshot before the kill");
    source.start();
    TestLog.line(
        "killed %s; the backup command exited with status %d", source, backup.get().code());
    cluster.awaitAllServing(START_TIMEOUT);
  }

  private static boolean isBeingBackedUp(ClusterNode source) throws IOException {
    try (var snapshots = Files.list(source.data().resolve("snapshots"))) {
      return snapshots.findAny().isPresent();
    }
  }

  /**
   * Restores the backup into a scratch directory and checks that the restored data has the same
   * digest as the source node's data at the backup's log index.
   */
  private static void assertRestorable(Cluster cluster, Path repository, JsonNode backup)
      throws IOException {
    var directory = cluster.directory().resolve("restored");
    var restored =
        InProcessCli.run(
                restore(
                    repository,
                    cluster.node(1),
                    "--detached",
                    "--id",
                    backup.get("id").asText(),
                    "--set",
                    "node.data_dir=" + directory))
            .expect(0)
            .json();
    assertEquals(backup.get("digest"), restored.get("digest"));
    DurableFiles.deleteTree(directory);
  }

  private static String[] restore(Path repository, ClusterNode node, String... options) {
    var config = node.config().toString();
    var command =
        Stream.of("backup", "restore", repository.toString(), "--config", config, "-o", "json");
    return Stream.concat(command, Stream.of(options)).toArray(String[]::new);
  }

  private static String[] create(Cluster cluster, Path repository, ClusterNode from) {
    var endpoints =
        cluster.nodes().stream().map(ClusterNode::address).collect(Collectors.joining(","));
    return new String[] {
      "backup",
      "create",
      repository.toString(),
      "--from",
      from.name(),
      "--endpoints",
      endpoints,
      "--timeout",
      "60s",
      "-o",
      "json"
    };
  }
}
