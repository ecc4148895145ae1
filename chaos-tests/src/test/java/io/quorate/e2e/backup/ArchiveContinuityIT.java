package io.quorate.e2e.backup;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.ArchiveStatus;
import io.quorate.client.QuorateException;
import io.quorate.e2e.TestBackups;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlanner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the continuous archive on real nodes. */
@Timeout(120)
class ArchiveContinuityIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path temp;

  @Test
  void continuesAfterALeaderChangeAndARestoreInPlace() throws Exception {
    var cluster = clusters.start(TestBackups.archivingCluster("archive", repository()));
    var first = cluster.node("n1");
    var second = cluster.addNode("n2");
    cluster.addNode(
        "n3", "replication.role=witness", "replication.primary_address=" + first.address());
    cluster.start("n2");
    cluster.start("n3");
    var admin = first.client().admin();
    await().until(() -> admin.status().health().failureTolerance() == 1);
    first.client().kv().put("a", "discarded");
    assertRestores(first, 1);
    var base = TestBackups.newest(repository());

    admin.stepDown();
    first.client().kv().put("b", "discarded");
    assertEquals("n2", assertRestores(second, 2).writer().orElseThrow());

    assertTrue(
        second.client().admin().restore(TestBackups.point(repository(), base), _ -> {}).done());
    first.newClient().kv().put("c", "kept");
    assertEquals(0, assertRestores(first, base.keys() + 1).gaps());
    assertEquals(1, store().list().size());
  }

  @Test
  void anOutageDoesNotBlockWritesAndALongOneIsReportedAsAGap() throws Exception {
    var builder =
        TestBackups.archivingCluster("archive-outage", repository())
            .set("raft.log_segment_size", "4MiB")
            .set("raft.log_retention_bytes", "8MiB")
            .set("state.flush_interval", "1s")
            .allowErrors("the archive in .* has a gap");
    var node = clusters.start(builder).node("n1");
    assertRestores(node, 0);
    Files.move(repository(), temp.resolve("unmounted"));
    for (var i = 0; i < 40; i++) {
      node.client().kv().put("large", "x".repeat(500_000));
    }
    awaitArchive(node, archive -> archive.error().orElse("").contains("mounted"));
    assertTrue(
        node.client().admin().status().health().warnings().toString().contains("not advancing"));
    await().until(() -> !hasFirstLogSegment(node));

    Files.move(temp.resolve("unmounted"), repository());
    assertEquals(1, assertRestores(node, 1).gaps());

    node.client().kv().put("last", "just before a clean shutdown");
    node.terminate();
    assertEquals(2, restoredKeys());
  }

  private static boolean hasFirstLogSegment(ClusterNode node) throws IOException {
    try (var files = Files.walk(node.data())) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith("log_0-"));
    } catch (UncheckedIOException deletedMeanwhile) {
      return true;
    }
  }

  /** Waits until the recovery point is later than now, and checks a restore. */
  private ArchiveStatus assertRestores(ClusterNode node, long keys) throws IOException {
    var now = Instant.now();
    var status =
        awaitArchive(
            node,
            archive -> archive.recoveryPoint().filter(it -> it.time().isAfter(now)).isPresent());
    assertEquals(keys, restoredKeys());
    return status;
  }

  private static ArchiveStatus awaitArchive(ClusterNode node, Predicate<ArchiveStatus> condition) {
    return await()
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(
            node.client().admin()::status, status -> status.archive().filter(condition).isPresent())
        .archive()
        .orElseThrow();
  }

  private long restoredKeys() throws IOException {
    var restore = new RestoreJob(store(), RestorePlanner.of(store()).latest());
    restore.verify();
    return restore.contents().orElseThrow().keys();
  }

  private Path repository() {
    return temp.resolve("backups");
  }

  private BackupStore store() throws IOException {
    return TestBackups.open(repository());
  }
}
