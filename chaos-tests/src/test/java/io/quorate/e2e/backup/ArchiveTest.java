package io.quorate.e2e.backup;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ArchiveStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.e2e.InProcessInvariants;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlanner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the continuous archive on real nodes. */
@Timeout(120)
@Tag("integration")
class ArchiveTest {
  private final List<EmbeddedNode> nodes = new ArrayList<>();
  @RegisterExtension final InProcessInvariants invariants = new InProcessInvariants();
  @TempDir private Path temp;

  @AfterEach
  void close() {
    nodes.parallelStream().forEach(EmbeddedNode::close);
  }

  @Test
  void continuesAfterALeaderChangeAndARestoreInPlace() throws Exception {
    var first = start("n1", Quorate.embedded());
    var second = start("n2", Quorate.embedded().join(first.address()));
    start("n3", Quorate.embedded().witnessOf(first.address()));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> first.clusterStatus().health().failureTolerance() == 1);
    first.client().kv().put("a", "discarded");
    assertRestores(first, 1);
    BackupManifest base = new BackupFinder(store()).newest();

    first.stepDown();
    first.client().kv().put("b", "discarded");
    assertEquals("n2", assertRestores(second, 2).writer().orElseThrow());

    var point = new RestorePoint(repository().toString(), base.id(), base.term(), base.index());
    assertTrue(second.client().admin().restore(point, _ -> {}).done());
    try (var client = QuorateClient.builder().endpoints(first.address()).build()) {
      client.kv().put("c", "kept");
    }
    assertEquals(0, assertRestores(first, base.keys() + 1).gaps());
    assertEquals(1, store().list().size());
  }

  @Test
  void anOutageDoesNotBlockWritesAndALongOneIsReportedAsAGap() throws Exception {
    var node =
        start(
            "n1",
            Quorate.embedded()
                .set("raft.log_segment_size", "4MiB")
                .set("raft.log_retention_bytes", "8MiB")
                .set("state.flush_interval", "1s"));
    assertRestores(node, 0);
    Files.move(repository(), temp.resolve("unmounted"));
    for (var i = 0; i < 40; i++) {
      node.client().kv().put("large", "x".repeat(500_000));
    }
    awaitArchive(node, archive -> archive.error().orElse("").contains("mounted"));
    assertTrue(node.clusterStatus().health().warnings().toString().contains("not advancing"));
    await().atMost(Duration.ofMinutes(1)).until(() -> !hasFirstLogSegment());

    Files.move(temp.resolve("unmounted"), repository());
    assertEquals(1, assertRestores(node, 1).gaps());

    node.client().kv().put("last", "just before a clean shutdown");
    nodes.removeLast().close();
    assertEquals(2, restoredKeys());
  }

  private boolean hasFirstLogSegment() throws IOException {
    try (var files = Files.walk(temp.resolve("n1"))) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith("log_0-"));
    } catch (UncheckedIOException deletedMeanwhile) {
      return true;
    }
  }

  /** Waits until the recovery point is later than now, and checks a restore. */
  private ArchiveStatus assertRestores(EmbeddedNode node, long keys) throws IOException {
    var now = Instant.now();
    var status =
        awaitArchive(
            node,
            archive -> archive.recoveryPoint().filter(it -> it.time().isAfter(now)).isPresent());
    assertEquals(keys, restoredKeys());
    return status;
  }

  private static ArchiveStatus awaitArchive(EmbeddedNode node, Predicate<ArchiveStatus> condition) {
    return await()
        .atMost(Duration.ofSeconds(30))
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(node::clusterStatus, status -> status.archive().filter(condition).isPresent())
        .archive()
        .orElseThrow();
  }

  private long restoredKeys() throws IOException {
    var restore = new RestoreJob(store(), RestorePlanner.of(store()).latest());
    restore.verify();
    return restore.contents().orElseThrow().keys();
  }

  private EmbeddedNode start(String name, EmbeddedNodeBuilder builder) {
    nodes.add(
        invariants.start(
            builder
                .name(name)
                .set("backup.repository", repository().toString())
                .set("backup.archive", "true")
                .set("backup.archive_interval", "100ms"),
            temp.resolve(name)));
    return nodes.getLast();
  }

  private Path repository() {
    return temp.resolve("backups");
  }

  private BackupStore store() throws IOException {
    return BackupStore.open(repository().toString(), null, ProgressListener.NONE);
  }
}
