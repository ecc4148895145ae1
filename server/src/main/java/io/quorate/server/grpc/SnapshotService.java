package io.quorate.server.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.SnapshotOpenRequest;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.SnapshotChunk;
import io.quorate.proto.v1.SnapshotCloseReply;
import io.quorate.proto.v1.SnapshotCloseRequest;
import io.quorate.proto.v1.SnapshotManifest;
import io.quorate.proto.v1.SnapshotReadRequest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.SnapshotRpcErrorCodec;
import io.quorate.server.replication.snapshot.SnapshotServer;
import java.io.Closeable;
import java.util.regex.Pattern;

/**
 * Implements the gRPC {@code Snapshots} service, from which administrators download backups. A
 * caller cannot disturb a member's full sync: the service has its own threads, and cannot open,
 * read or close a member's snapshot. Thread-safe.
 */
public final class SnapshotService extends SnapshotsGrpc.SnapshotsImplBase implements Closeable {
  private static final Pattern READER_ID = Pattern.compile("[A-Za-z0-9-]{1,64}");

  private final SnapshotServer snapshots;
  private final SnapshotEndpoints endpoints;

  public SnapshotService(SnapshotServer snapshots) {
    this.snapshots = snapshots;
    this.endpoints = new SnapshotEndpoints(snapshots);
  }

  @Override
  public void open(OpenSnapshotRequest request, StreamObserver<SnapshotManifest> reply) {
    if (!READER_ID.matcher(request.getReaderId()).matches()) {
      reply.onError(
          SnapshotRpcErrorCodec.toWire(
              RequestException.invalid("reader_id must be 1 to 64 letters, digits and hyphens")));
      return;
    }
    endpoints.open(
        SnapshotOpenRequest.newBuilder()
            .setGroupId(request.getGroupId())
            .setNodeId(SnapshotServer.idForBackup(request.getReaderId()))
            .build(),
        reply);
  }

  @Override
  public void read(SnapshotReadRequest request, StreamObserver<SnapshotChunk> chunks) {
    if (!rejectIfForFullSync(request.getSnapshotId(), chunks)) {
      endpoints.read(request, chunks);
    }
  }

  @Override
  public void close(SnapshotCloseRequest request, StreamObserver<SnapshotCloseReply> reply) {
    if (!rejectIfForFullSync(request.getSnapshotId(), reply)) {
      endpoints.close(request, reply);
    }
  }

  /** Interrupts the calls that are in progress. */
  @Override
  public void close() {
    endpoints.close();
  }

  private boolean rejectIfForFullSync(String id, StreamObserver<?> reply) {
    boolean forFullSync = snapshots.isRetainedForFullSync(id);
    if (forFullSync) {
      reply.onError(
          SnapshotRpcErrorCodec.toWire(
              RequestException.refused("snapshot " + id + " belongs to a full sync")));
    }
    return forFullSync;
  }
}
