package io.quorate.server.peer;

import io.grpc.StatusException;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.SnapshotCloseRequest;
import io.quorate.proto.v1.SnapshotReadRequest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.server.grpc.SnapshotService;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.NodeChannels;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads snapshots from a node's {@link SnapshotService} in order to create a backup. This class
 * runs outside a server process, for example in the CLI.
 */
public final class BackupSnapshotDownloader implements SnapshotDownloadClient, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackupSnapshotDownloader.class);
  private static final Duration CHUNK_TIMEOUT = Duration.ofSeconds(10);

  private final String readerId = UUID.randomUUID().toString();
  private final NodeChannels channels;

  /**
   * The action that tells the remote node to release the snapshot that was most recently opened for
   * download.
   */
  private volatile Runnable closeLastSnapshot = () -> {};

  /** Creates a downloader whose channels carry the caller's credentials. */
  public BackupSnapshotDownloader(Dialer dialer) {
    this.channels = new NodeChannels(dialer);
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    OpenSnapshotRequest request =
        OpenSnapshotRequest.newBuilder().setGroupId(groupId).setReaderId(readerId).build();
    try {
      Manifest manifest =
          SnapshotCodec.fromWire(
              stub(address).withDeadlineAfter(SnapshotClient.OPEN_TIMEOUT).open(request));
      closeLastSnapshot = () -> close(address, manifest.id());
      return manifest;
    } catch (StatusException e) {
      throw SnapshotRpcErrorCodec.fromWire(e);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid snapshot manifest from " + address, e);
    }
  }

  @Override
  public ChunkStream read(String address, String snapshotId, String file, long offset) {
    SnapshotReadRequest request =
        SnapshotReadRequest.newBuilder()
            .setSnapshotId(snapshotId)
            .setFile(file)
            .setOffset(offset)
            .build();
    return new SnapshotClient.Stream(stub(address).read(request), CHUNK_TIMEOUT);
  }

  @Override
  public void close(String address, String snapshotId) {
    try {
      var _ =
          stub(address)
              .withDeadlineAfter(SnapshotClient.CLOSE_TIMEOUT)
              .close(SnapshotCloseRequest.newBuilder().setSnapshotId(snapshotId).build());
    } catch (StatusException e) {
      LOG.debug("could not close snapshot {} at {}", snapshotId, address, e);
    }
  }

  /**
   * Closes the gRPC channels and releases the last snapshot, so that the remote node can delete the
   * snapshot even if the download did not finish.
   */
  @Override
  public void close() {
    closeLastSnapshot.run();
    channels.close();
  }

  private SnapshotsGrpc.SnapshotsBlockingV2Stub stub(String address) {
    return SnapshotsGrpc.newBlockingV2Stub(channels.to(address));
  }
}
