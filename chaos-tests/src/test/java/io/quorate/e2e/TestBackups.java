package io.quorate.e2e;

import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.peer.BackupSnapshotDownloader;
import io.quorate.server.rpc.Dialer;
import java.io.IOException;
import java.nio.file.Path;

/** Creates backups for tests. */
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
      return new BackupJob(
              BackupStore.open(repository.toString(), null, ProgressListener.NONE), source)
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
}
