package io.quorate.server.transport.peer;

import io.quorate.server.replication.snapshot.CheckpointServer;
import io.quorate.server.replication.snapshot.CheckpointSource;
import io.quorate.server.replication.snapshot.ChunkStream;
import io.quorate.server.replication.snapshot.Manifest;
import io.quorate.server.transport.rpc.NodeChannels;
import java.io.IOException;
import java.time.Duration;

/** Reads checkpoints that nodes make for one backup. Its user need not be a node. */
public final class BackupSource implements CheckpointSource, AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final NodeChannels channels = new NodeChannels();
  private final CheckpointClient client;

  /** Closes the checkpoint that was opened last. */
  private volatile Runnable last = () -> {};

  public BackupSource() {
    String id = CheckpointServer.idForBackup();
    this.client = new CheckpointClient(channels::to, () -> id, PATIENCE);
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    Manifest manifest = client.open(address, groupId);
    last = () -> client.close(address, manifest.id());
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

  /** Also lets the node delete what was not copied to its end. */
  @Override
  public void close() {
    last.run();
    channels.close();
  }
}
