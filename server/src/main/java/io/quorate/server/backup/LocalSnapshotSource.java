package io.quorate.server.backup;

import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.peer.SnapshotDownloadClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.replication.snapshot.SnapshotServer;
import java.io.IOException;

/**
 * Reads a snapshot of this node's own data for one scheduled backup. It opens no connection, so it
 * needs no credentials and ignores addresses. Thread-safe.
 */
final class LocalSnapshotSource implements SnapshotDownloadClient, AutoCloseable {
  private final SnapshotServer snapshots;
  private final SnapshotRequester requester = SnapshotRequester.newBackup();
  private volatile String lastSnapshot = "";

  LocalSnapshotSource(SnapshotServer snapshots) {
    this.snapshots = snapshots;
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    Manifest manifest = snapshots.open(groupId, requester);
    lastSnapshot = manifest.id();
    return manifest;
  }

  @Override
  public ChunkStream read(String address, String snapshotId, String file, long offset)
      throws IOException {
    return snapshots.read(snapshotId, file, offset);
  }

  @Override
  public void close(String address, String snapshotId) {
    snapshots.close(snapshotId);
  }

  /** Releases the last snapshot, even if the backup did not finish. */
  @Override
  public void close() {
    snapshots.close(lastSnapshot);
  }
}
