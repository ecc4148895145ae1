package io.quorate.server.peer;

import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.NodeChannels;
import java.io.IOException;

/** Downloads snapshots for a backup that runs outside a server process, for example in the CLI. */
public final class BackupSnapshotDownloader extends SnapshotClient implements AutoCloseable {
  private final NodeChannels channels;
  private volatile Runnable closeLastSnapshot = () -> {};

  /** Creates a downloader whose channels carry the caller's credentials. */
  public BackupSnapshotDownloader(Dialer dialer) {
    this(new NodeChannels(dialer));
  }

  private BackupSnapshotDownloader(NodeChannels channels) {
    super(channels::to, SnapshotRequester.newBackup());
    this.channels = channels;
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    Manifest manifest = super.open(address, groupId);
    closeLastSnapshot = () -> close(address, manifest.id());
    return manifest;
  }

  /** Releases the last snapshot, even if its download did not finish, and closes the channels. */
  @Override
  public void close() {
    closeLastSnapshot.run();
    channels.close();
  }
}
