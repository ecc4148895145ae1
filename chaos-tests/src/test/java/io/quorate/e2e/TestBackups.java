package io.quorate.e2e;

import static org.awaitility.Awaitility.await;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.RestorePoint;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.server.peer.BackupSnapshotDownloader;
import io.quorate.server.rpc.Dialer;
import java.io.IOException;
import java.nio.file.Path;

/** Creates and finds backups and archives for tests. */
public final class TestBackups {
  private TestBackups() {}

  /** Backs up the last member of the client's cluster. */
  public static BackupManifest create(QuorateClient client, Path repository)
      throws IOException, InterruptedException {
    var status = client.admin().status();
    return create(status, status.nodes().getLast(), repository);
  }

  /** Backs up the given member. */
  public static BackupManifest create(ClusterStatus status, NodeStatus node, Path repository)
      throws IOException, InterruptedException {
    try (var source = new BackupSnapshotDownloader(Dialer.plaintext())) {
      return new BackupJob(open(repository), source)
          .run(
              new BackupJob.Source(
                  status.cluster(),
                  status.groupId(),
                  node.name(),
                  node.address(),
                  status.commitIndex()))
          .backup();
    }
  }

  public static BackupStore open(Path repository) throws IOException {
    return BackupStore.open(repository.toString(), null, ProgressListener.NONE);
  }

  public static BackupManifest newest(Path repository) throws IOException {
    return new BackupFinder(open(repository)).newest();
  }

  /** Returns a builder for a single in-process node, which archives its log every 100 ms. */
  public static ClusterBuilder archivingCluster(String name, Path repository) {
    return Cluster.named(name)
        .inProcess()
        .nodes(1)
        .set("backup.repository", repository.toString())
        .set("backup.archive", "true")
        .set("backup.archive_interval", "100ms");
  }

  /** Waits for the archive's base backup, so that a restore must replay all later writes. */
  public static void awaitBaseBackup(Path repository) {
    await().ignoreExceptions().until(() -> !RestorePlanner.of(open(repository)).ranges().isEmpty());
  }

  /** Waits until a log index is archived, and returns the plan for a restore to it. */
  public static RestorePlan awaitArchived(Path repository, long index) {
    return await()
        .ignoreExceptions()
        .until(() -> RestorePlanner.of(open(repository)).atIndex(index), it -> it.entries() > 0);
  }

  public static RestorePoint point(Path repository, BackupManifest backup) {
    return new RestorePoint(repository.toString(), backup.id(), backup.term(), backup.index());
  }

  public static RestorePoint point(Path repository, RestorePlan plan) {
    var target = plan.target();
    return new RestorePoint(
        repository.toString(), plan.backup().id(), target.term(), target.index());
  }
}
