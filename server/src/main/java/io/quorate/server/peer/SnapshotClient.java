package io.quorate.server.peer;

import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.quorate.proto.v1.CloseSnapshotRequest;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.ReadSnapshotRequest;
import io.quorate.proto.v1.SnapshotChunk;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.server.rpc.BlockingCalls;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Downloads snapshots of another node's data over gRPC. The next chunk is requested only after the
 * previous one has been consumed, so at most one HTTP/2 flow-control window is buffered in memory.
 */
public sealed class SnapshotClient implements SnapshotDownloadClient
    permits BackupSnapshotDownloader {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotClient.class);

  /**
   * How long to wait for another node to prepare a snapshot for download. The timeout is long
   * because that node reads all of its data to create the snapshot.
   */
  private static final Duration OPEN_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  /** How long to wait for the next chunk before the stream is considered broken. */
  private static final Duration CHUNK_TIMEOUT = Duration.ofSeconds(10);

  private final Function<String, ? extends Channel> channels;
  private final SnapshotRequester requester;

  /**
   * Creates a client that downloads snapshots from other nodes.
   *
   * @param channels a function that returns the channel for a node's gRPC address; the caller
   *     closes the channels
   */
  public SnapshotClient(Function<String, ? extends Channel> channels, SnapshotRequester requester) {
    this.channels = channels;
    this.requester = requester;
  }

  @Override
  public Manifest open(String address, String groupId) throws IOException {
    OpenSnapshotRequest request =
        OpenSnapshotRequest.newBuilder()
            .setGroupId(groupId)
            .setReaderId(requester.id())
            .setWitness(requester.witness())
            .build();
    try {
      return SnapshotCodec.fromWire(stub(address).withDeadlineAfter(OPEN_TIMEOUT).open(request));
    } catch (StatusException e) {
      throw SnapshotRpcErrorCodec.fromWire(e);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid snapshot manifest from " + address, e);
    }
  }

  @Override
  public ChunkStream read(String address, String snapshotId, String file, long offset) {
    ReadSnapshotRequest request =
        ReadSnapshotRequest.newBuilder()
            .setSnapshotId(snapshotId)
            .setFile(file)
            .setOffset(offset)
            .build();
    return new Stream(stub(address).read(request));
  }

  @Override
  public void close(String address, String snapshotId) {
    CloseSnapshotRequest request =
        CloseSnapshotRequest.newBuilder().setSnapshotId(snapshotId).build();
    try {
      var _ = stub(address).withDeadlineAfter(CLOSE_TIMEOUT).close(request);
    } catch (StatusException e) {
      LOG.debug("could not close snapshot {} at {}", snapshotId, address, e);
    }
  }

  private SnapshotsGrpc.SnapshotsBlockingV2Stub stub(String address) {
    return SnapshotsGrpc.newBlockingV2Stub(channels.apply(address))
        .withInterceptors(requester.kind().interceptor());
  }

  /** Reads the chunks of one file from a gRPC call. */
  private record Stream(BlockingClientCall<?, SnapshotChunk> call) implements ChunkStream {
    @Override
    public Optional<Chunk> next() throws IOException {
      try {
        return Optional.ofNullable(call.read(CHUNK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
            .map(SnapshotCodec::fromWire);
      } catch (StatusException e) {
        throw SnapshotRpcErrorCodec.fromWire(e);
      } catch (TimeoutException e) {
        throw new IOException("no snapshot chunk received within " + CHUNK_TIMEOUT, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted");
      }
    }

    @Override
    public void close() {
      BlockingCalls.cancel(call);
    }
  }
}
