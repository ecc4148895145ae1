package io.quorate.server.grpc;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.ServerInterceptors;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.SnapshotOpenRequest;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.SnapshotChunk;
import io.quorate.proto.v1.SnapshotCloseReply;
import io.quorate.proto.v1.SnapshotCloseRequest;
import io.quorate.proto.v1.SnapshotManifest;
import io.quorate.proto.v1.SnapshotReadRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.shipping.LogShipper;
import io.quorate.server.shipping.TailSink;
import io.quorate.server.shipping.TailStream;
import java.io.Closeable;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Implements the gRPC {@code LogShipping} service, which mirrors call on a member or on another
 * mirror. A mirror cannot disturb a member's full sync or a backup: the service has its own
 * threads, and can access only the snapshots of mirrors. Thread-safe.
 */
public final class LogShippingService extends LogShippingGrpc.LogShippingImplBase
    implements Closeable {
  private final Supplier<LogShipper> shipper;
  private final SnapshotServer snapshots;
  private final SnapshotEndpoints endpoints;
  private final GrpcErrorMapper errors;

  /**
   * Creates the service.
   *
   * @param shipper supplies the node's current shipper, or throws a {@link RequestException} that
   *     says why there is none
   */
  public LogShippingService(
      Supplier<LogShipper> shipper, SnapshotServer snapshots, GrpcErrorMapper errors) {
    this.shipper = shipper;
    this.snapshots = snapshots;
    this.endpoints = new SnapshotEndpoints(snapshots);
    this.errors = errors;
  }

  /** Returns this service behind the check of certificates, which every call must pass. */
  public BindableService verifiedBy(PeerVerifier verifier) {
    return () -> ServerInterceptors.intercept(this, new PeerAuthInterceptor(verifier, errors));
  }

  @Override
  public StreamObserver<TailRequest> tail(StreamObserver<TailResponse> responses) {
    var call = (ServerCallStreamObserver<TailResponse>) responses;
    TailStream stream;
    try {
      stream = shipper.get().open(new Sink(call));
    } catch (RequestException e) {
      call.onError(errors.toStatus(e));
      return new Requests(_ -> {}, () -> {});
    }
    Runnable onClosed = () -> stream.end("the connection was closed");
    call.setOnReadyHandler(stream::onReady);
    call.setOnCancelHandler(onClosed);
    return new Requests(stream::onRequest, onClosed);
  }

  @Override
  public void status(StatusRequest request, StreamObserver<ClusterStatus> reply) {
    ((ServerCallStreamObserver<ClusterStatus>) reply).setOnCancelHandler(() -> {});
    var limit = Context.current().getDeadline();
    Deadline deadline =
        Deadline.after(
            limit == null
                ? Deadline.DEFAULT
                : Duration.ofNanos(limit.timeRemaining(TimeUnit.NANOSECONDS)));
    handle(
        reply,
        current ->
            NodeThreads.whenDone(
                current.upstream().clusterStatus(request, deadline),
                (status, failure) -> {
                  if (failure != null) {
                    reply.onError(errors.toStatus(failure));
                  } else {
                    reply.onNext(status);
                    reply.onCompleted();
                  }
                }));
  }

  /** Opens a snapshot. The reader ID is the mirror's node ID. */
  @Override
  public void snapshotOpen(OpenSnapshotRequest request, StreamObserver<SnapshotManifest> reply) {
    handle(
        reply,
        current -> {
          current.beginFullSync(request.getReaderId());
          endpoints.open(
              SnapshotOpenRequest.newBuilder()
                  .setGroupId(request.getGroupId())
                  .setNodeId(SnapshotServer.idForMirror(request.getReaderId()))
                  .build(),
              reply);
        });
  }

  @Override
  public void snapshotRead(SnapshotReadRequest request, StreamObserver<SnapshotChunk> reply) {
    handle(
        reply,
        current -> {
          onDownload(current, request.getSnapshotId());
          endpoints.read(request, reply);
        });
  }

  @Override
  public void snapshotClose(
      SnapshotCloseRequest request, StreamObserver<SnapshotCloseReply> reply) {
    handle(
        reply,
        current -> {
          onDownload(current, request.getSnapshotId());
          endpoints.close(request, reply);
        });
  }

  /** Renews the hold on the entries that follow a snapshot, which must belong to a mirror. */
  private void onDownload(LogShipper current, String snapshotId) {
    snapshots
        .findForMirror(snapshotId)
        .ifPresent(download -> current.tracker().onDownload(download.nodeId(), download.index()));
  }

  private void handle(StreamObserver<?> reply, Consumer<LogShipper> call) {
    try {
      call.accept(shipper.get());
    } catch (RequestException e) {
      reply.onError(errors.toStatus(e));
    }
  }

  /** Interrupts the snapshot downloads that are in progress. */
  @Override
  public void close() {
    endpoints.close();
  }

  private record Sink(ServerCallStreamObserver<TailResponse> call) implements TailSink {
    @Override
    public boolean isReady() {
      return call.isReady();
    }

    @Override
    public void send(TailResponse response) {
      call.onNext(response);
    }

    @Override
    public void close() {
      call.onCompleted();
    }
  }

  private record Requests(Consumer<TailRequest> onRequest, Runnable onClosed)
      implements StreamObserver<TailRequest> {
    @Override
    public void onNext(TailRequest request) {
      onRequest.accept(request);
    }

    @Override
    public void onError(Throwable failure) {
      onClosed.run();
    }

    @Override
    public void onCompleted() {
      onClosed.run();
    }
  }
}
