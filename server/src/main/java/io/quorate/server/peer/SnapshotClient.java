package io.quorate.server.peer;

import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.SnapshotOpenRequest;
import io.quorate.proto.v1.SnapshotChunk;
import io.quorate.proto.v1.SnapshotCloseRequest;
import io.quorate.proto.v1.SnapshotReadRequest;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads snapshots of another node's data over gRPC. The next chunk is requested only after the
 * previous one has been consumed, so at most one HTTP/2 flow-control window is buffered in memory.
 */
public final class SnapshotClient implements SnapshotDownloadClient {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotClient.class);

  /**
   * How long to wait for another node to prepare a snapshot for download. The timeout is long
   * because that node reads all of its data to create the snapshot.
   */
  static final Duration OPEN_TIMEOUT = Duration.ofMinutes(10);

  static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final Function<String, ? extends Channel> channels;
  private final Supplier<String> nodeId;
  private final Duration chunkTimeout;

  /**
   * Creates a client that downloads snapshots from other nodes.
   *
   * @param channels a function that returns the channel for a node's gRPC address; the caller
   *     closes the channels
   * @param nodeId the supplier of this node's ID
   * @param chunkTimeout how long to wait for the next chunk before the stream is considered broken
   */
  public SnapshotClient(
      Function<String, ? extends Channel> channels,
      Supplier<String> nodeId,
      Duration chunkTimeout) {
    this.channels = channels;
    this.nodeId = nodeId;
    this.chunkTimeout = chunkTimeout;
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    SnapshotOpenRequest request =
        SnapshotOpenRequest.newBuilder().setGroupId(groupId).setNodeId(nodeId.get()).build();
    try {
      return SnapshotCodec.fromWire(
          stub(address)
              .withDeadlineAfter(OPEN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .snapshotOpen(request));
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
    return new Stream(stub(address).snapshotRead(request), chunkTimeout);
  }

  @Override
  public void close(String address, String snapshotId) {
    SnapshotCloseRequest request =
        SnapshotCloseRequest.newBuilder().setSnapshotId(snapshotId).build();
    try {
      var _ =
          stub(address)
              .withDeadlineAfter(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .snapshotClose(request);
    } catch (StatusException e) {
      LOG.debug("could not close snapshot {} at {}", snapshotId, address, e);
    }
  }

  private NodeGrpc.NodeBlockingV2Stub stub(String address) {
    return NodeGrpc.newBlockingV2Stub(channels.apply(address));
  }

  /** Reads the chunks of one file from a gRPC call. */
  record Stream(BlockingClientCall<?, SnapshotChunk> call, Duration chunkTimeout)
      implements ChunkStream {
    @Override
    public Optional<Chunk> next() throws IOException {
      try {
        return Optional.ofNullable(call.read(chunkTimeout.toMillis(), TimeUnit.MILLISECONDS))
            .map(SnapshotCodec::fromWire);
      } catch (StatusException e) {
        throw SnapshotRpcErrorCodec.fromWire(e);
      } catch (TimeoutException e) {
        throw new IOException("no snapshot chunk received within " + chunkTimeout, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted");
      }
    }

    @Override
    public void close() {
      call.cancel("done", null);
    }
  }
}
