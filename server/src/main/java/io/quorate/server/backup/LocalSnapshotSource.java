package io.quorate.server.backup;

import io.quorate.server.peer.CheckpointDownloadClient;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.Manifest;
import io.quorate.server.replication.snapshot.CheckpointServer;
import java.io.IOException;
import java.util.UUID;

/**
 * Reads a snapshot of this node's own data for one scheduled backup. It opens no connection, so it
 * needs no credentials and ignores addresses. Thread-safe.
 */
final class LocalSnapshotSource implements CheckpointDownloadClient, AutoCloseable {
  private final CheckpointServer checkpoints;
  private final String readerId = CheckpointServer.idForBackup(UUID.randomUUID().toString());
  private volatile String lastCheckpoint = "";

  LocalSnapshotSource(CheckpointServer checkpoints) {
    this.checkpoints = checkpoints;
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    Manifest manifest = checkpoints.open(groupId, readerId);
    lastCheckpoint = manifest.id();
    return manifest;
  }

  @Override
  public ChunkStream read(String address, String checkpointId, String file, long offset)
      throws IOException {
    return checkpoints.read(checkpointId, file, offset);
  }

  @Override
  public void close(String address, String checkpointId) {
    checkpoints.close(checkpointId);
  }

  /** Releases the last snapshot, even if the backup did not finish. */
  @Override
  public void close() {
    checkpoints.close(lastCheckpoint);
  }
}
