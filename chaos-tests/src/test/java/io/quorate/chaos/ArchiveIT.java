package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.ArchiveStatus;
import io.quorate.client.ArchiveStatus.RecoveryPoint;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.command.Bytes;
import io.quorate.engine.Engine;
import io.quorate.store.DurableFiles;
import io.quorate.store.StoreOptions;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Archives to a real S3 server, and repeatedly kills all nodes at a random moment under load. A
 * restore from the bucket must contain every write up to the recovery point that was last reported.
 */
class ArchiveIT {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", TestScale.of(3, 20));
  private static final String REPOSITORY = "s3://backups/archive";
  private static final int WRITERS = 2;

  private final SplittableRandom random = TestSeed.random("archive");
  private final AtomicLong keys = new AtomicLong();

  /** For each written key, a time at which the write had been acknowledged. */
  private final Map<String, Instant> acknowledged = new ConcurrentHashMap<>();

  @TempDir Path temp;
  private @Nullable RecoveryPoint reported;

  @Test
  void aRestoreContainsEveryWriteUpToTheReportedRecoveryPoint() throws Exception {
    killAndRestore(1, 1);
  }

  @Test
  @Tag(Tier.STORAGE)
  void theArchiveContinuesAcrossRepeatedOutages() throws Exception {
    killAndRestore(3, ROUNDS);
  }

  private void killAndRestore(int nodes, int rounds) throws Exception {
    try (var s3 = S3Server.garage(temp.resolve("garage"))) {
      var quorate = new CliRunner(temp, s3.environment());
      Cluster.named("archive")
          .nodes(nodes)
          .environment(_ -> s3.environment())
          .set("backup.repository", REPOSITORY)
          .set("backup.archive", "true")
          .set("backup.archive_interval", "200ms")
          .run(cluster -> {
            for (var round = 1; round <= rounds; round++) {
              // Some rounds end while the new leader is still taking over the archive.
              RecoveryPoint point = loadAndKill(cluster, round == 1 || random.nextInt(5) > 0);
              verifyRestore(cluster, quorate, point, round);
              restart(cluster, round % 3 == 0 || round == rounds);
            }
            cluster.awaitAllServing();
          });
    }
  }

  /** Starts all nodes, or only a majority, which is faster and leaves a node with an old log. */
  private void restart(Cluster cluster, boolean all) {
    var absent = all ? null : cluster.nodes().get(random.nextInt(cluster.nodes().size()));
    cluster.nodes().stream().filter(node -> !node.equals(absent)).forEach(ClusterNode::start);
    cluster.awaitWritable(Cluster.TIMEOUT);
  }

  /** Returns the last recovery point that was reported before the nodes died. */
  private RecoveryPoint loadAndKill(Cluster cluster, boolean awaitProgress) {
    var writers = Executors.newFixedThreadPool(WRITERS);
    try (writers;
        var client = cluster.clientBuilder().build()) {
      try {
        client.kv().put("round", "started");
        var start = Instant.now();
        for (var i = 0; i < WRITERS; i++) {
          writers.execute(() -> write(client));
        }
        if (awaitProgress) {
          Await.until(
              "the recovery point advances",
              Cluster.TIMEOUT,
              () -> poll(client).filter(point -> point.time().isAfter(start)).isPresent(),
              () -> client.admin().status().archive().toString());
        }
        Await.during(
            "there is a recovery point",
            Duration.ofMillis(50 + random.nextInt(700)),
            () -> poll(client).isPresent(),
            cluster::describe);
        cluster.nodes().parallelStream().filter(ClusterNode::isRunning).forEach(ClusterNode::kill);
        return Optional.ofNullable(reported).orElseThrow();
      } finally {
        writers.shutdownNow();
      }
    }
  }

  private Optional<RecoveryPoint> poll(QuorateClient client) {
    ArchiveStatus archive = client.admin().status().archive().orElseThrow();
    assertEquals(0, archive.gaps(), archive::toString);
    archive.recoveryPoint().ifPresent(point -> reported = point);
    return Optional.ofNullable(reported);
  }

  private void write(QuorateClient client) {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        var key = "key/" + keys.incrementAndGet();
        client.kv().put(key, key);
        acknowledged.put(key, Instant.now());
      }
    } catch (QuorateException | IllegalStateException e) {
      // The nodes were killed, and the client was interrupted or closed.
    }
  }

  private void verifyRestore(Cluster cluster, CliRunner quorate, RecoveryPoint point, int round)
      throws IOException {
    Path restored = temp.resolve("restored");
    quorate
        .run(
            "backup",
            "restore",
            REPOSITORY,
            "--detached",
            "--config=" + cluster.node(1).config(),
            "--set=node.data_dir=" + restored)
        .expect(0);
    List<String> promised =
        acknowledged.entrySet().stream()
            .filter(write -> write.getValue().isBefore(point.time()))
            .map(Map.Entry::getKey)
            .toList();
    try (var groups = Files.list(restored.resolve("groups"));
        var engine =
            Engine.open(groups.findAny().orElseThrow().resolve("state"), StoreOptions.SMALL);
        var state = engine.view()) {
      long index = state.applied().index();
      assertTrue(index >= point.index(), () -> "restored to " + index + ", but reported " + point);
      assertEquals(
          List.of(),
          promised.stream().filter(key -> state.get(Bytes.utf8(key)).isEmpty()).toList(),
          () -> "writes before " + point + " are missing");
      TestLog.line(
          "round %d: recovery point at index %d, restored to %d; %d of %d writes were promised",
          round, point.index(), index, promised.size(), acknowledged.size());
    }
    assertFalse(round == 1 && promised.isEmpty(), "no write was checked");
    DurableFiles.deleteTree(restored);
  }
}
