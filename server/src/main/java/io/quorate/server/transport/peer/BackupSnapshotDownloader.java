package io.quorate.server.transport.peer;

import io.quorate.server.replication.snapshot.CheckpointDownloadClient;
import io.quorate.server.replication.snapshot.CheckpointServer;
import io.quorate.server.replication.snapshot.ChunkStream;
import io.quorate.server.replication.snapshot.Manifest;
import io.quorate.server.transport.rpc.NodeChannels;
import java.io.IOException;
import java.time.Duration;

/**
 * Downloads snapshots (checkpoints) of a node's data in order to create a backup. This class also
 * works outside a server process, for example in the CLI.
 */
public final class BackupSnapshotDownloader implements CheckpointDownloadClient, AutoCloseable {
  private static final Duration CHUNK_TIMEOUT = Duration.ofSeconds(10);

  private final NodeChannels channels = new NodeChannels();
  private final CheckpointClient client;

  /**
   * The action that tells the remote node to release the snapshot that was most recently opened for
   * download.
   */
  private volatile Runnable closeLastCheckpoint = () -> {};

  public BackupSnapshotDownloader() {
    String id = CheckpointServer.idForBackup();
    this.client = new CheckpointClient(channels::to, () -> id, CHUNK_TIMEOUT);
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    Manifest manifest = client.open(address, groupId);
    closeLastCheckpoint = () -> client.close(address, manifest.id());
    return manifest;
  }

  @Override
  public ChunkStream read(String address, String checkpointId, String file, long offset) {
    return client.read(address, checkpointId, file, offset);
  }

  @Override
  public void close(String address, String checkpointId) {
    client.close(address, checkpointId);
  }

  /**
   * Closes the gRPC channels and releases the last snapshot, so that the remote node can delete the
   * snapshot even if the download did not finish.
   */
  @Override
  public void close() {
    closeLastCheckpoint.run();
    channels.close();
  }
}
