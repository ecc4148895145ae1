package io.quorate.server.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.CheckpointOpenRequest;
import io.quorate.proto.v1.CheckpointChunk;
import io.quorate.proto.v1.CheckpointCloseReply;
import io.quorate.proto.v1.CheckpointCloseRequest;
import io.quorate.proto.v1.CheckpointManifest;
import io.quorate.proto.v1.CheckpointReadRequest;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.server.api.RequestException;
import io.quorate.server.peer.SnapshotRpcErrorCodec;
import io.quorate.server.replication.snapshot.CheckpointServer;
import java.io.Closeable;
import java.util.regex.Pattern;

/**
 * Implements the gRPC {@code Snapshots} service, from which administrators download backups. A
 * caller cannot disturb a member's full sync: the service has its own threads, and cannot open,
 * read or close a member's checkpoint. Thread-safe.
 */
public final class SnapshotService extends SnapshotsGrpc.SnapshotsImplBase implements Closeable {
  private static final Pattern READER_ID = Pattern.compile("[A-Za-z0-9-]{1,64}");

  private final CheckpointServer checkpoints;
  private final CheckpointEndpoints endpoints;

  public SnapshotService(CheckpointServer checkpoints) {
    this.checkpoints = checkpoints;
    this.endpoints = new CheckpointEndpoints(checkpoints);
  }

  @Override
  public void open(OpenSnapshotRequest request, StreamObserver<CheckpointManifest> reply) {
    if (!READER_ID.matcher(request.getReaderId()).matches()) {
      reply.onError(
          SnapshotRpcErrorCodec.toWire(
              RequestException.invalid("reader_id must be 1 to 64 letters, digits and hyphens")));
      return;
    }
    endpoints.open(
        CheckpointOpenRequest.newBuilder()
            .setGroupId(request.getGroupId())
            .setNodeId(CheckpointServer.idForBackup(request.getReaderId()))
            .build(),
        reply);
  }

  @Override
  public void read(CheckpointReadRequest request, StreamObserver<CheckpointChunk> chunks) {
    if (!rejectIfForFullSync(request.getCheckpointId(), chunks)) {
      endpoints.read(request, chunks);
    }
  }

  @Override
  public void close(CheckpointCloseRequest request, StreamObserver<CheckpointCloseReply> reply) {
    if (!rejectIfForFullSync(request.getCheckpointId(), reply)) {
      endpoints.close(request, reply);
    }
  }

  /** Interrupts the calls that are in progress. */
  @Override
  public void close() {
    endpoints.close();
  }

  private boolean rejectIfForFullSync(String id, StreamObserver<?> reply) {
    boolean forFullSync = checkpoints.isRetainedForFullSync(id);
    if (forFullSync) {
      reply.onError(
          SnapshotRpcErrorCodec.toWire(
              RequestException.refused("checkpoint " + id + " belongs to a full sync")));
    }
    return forFullSync;
  }
}
