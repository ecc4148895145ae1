package io.quorate.e2e.mirror;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.LogBatch;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.internal.v1.UpstreamInfo;
import io.quorate.proto.internal.v1.UpstreamNode;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.SnapshotManifest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.StatusRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** An upstream that sends fixed messages on each stream, and by default knows no leader. */
final class ScriptedUpstream extends LogShippingGrpc.LogShippingImplBase implements AutoCloseable {
  final AtomicInteger snapshotRequests = new AtomicInteger();
  final AtomicInteger statusRequests = new AtomicInteger();
  final AtomicInteger streams = new AtomicInteger();
  volatile ClusterStatus status = ClusterStatus.getDefaultInstance();

  /** Whether the script also runs for each progress report. */
  volatile boolean repeats;

  private final Server server;
  private final Function<MirrorStatus, List<TailResponse.Builder>> script;

  /** Starts the upstream. The script receives the position of the mirror that has connected. */
  ScriptedUpstream(Function<MirrorStatus, List<TailResponse.Builder>> script) throws IOException {
    this.script = script;
    var snapshots =
        new SnapshotsGrpc.SnapshotsImplBase() {
          @Override
          public void open(OpenSnapshotRequest request, StreamObserver<SnapshotManifest> reply) {
            snapshotRequests.incrementAndGet();
            super.open(request, reply);
          }
        };
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server =
        NettyServerBuilder.forAddress(address)
            .addService(this)
            .addService(snapshots)
            .build()
            .start();
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  static LogBatch.Builder batchAfter(MirrorStatus mirror) {
    return LogBatch.newBuilder()
        .setPreviousTerm(mirror.getTerm())
        .setPreviousIndex(mirror.getAppliedIndex());
  }

  @Override
  public StreamObserver<TailRequest> tail(StreamObserver<TailResponse> responses) {
    streams.incrementAndGet();
    return new StreamObserver<>() {
      @Override
      public void onNext(TailRequest request) {
        if (request.hasStart()) {
          var info =
              UpstreamInfo.newBuilder()
                  .setGroupId(request.getStart().getGroupId())
                  .addPath(UpstreamNode.newBuilder().setName("fake"));
          responses.onNext(TailResponse.newBuilder().setUpstream(info).build());
          respond(request.getStart().getMirror());
        } else if (request.hasProgress() && repeats) {
          respond(request.getProgress().getMirror());
        }
      }

      private void respond(MirrorStatus mirror) {
        script.apply(mirror).forEach(it -> responses.onNext(it.build()));
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {}
    };
  }

  @Override
  public void status(StatusRequest request, StreamObserver<ClusterStatus> reply) {
    statusRequests.incrementAndGet();
    reply.onNext(status);
    reply.onCompleted();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
