package io.quorate.server.replication.snapshot;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.SnapshotOpenRequest;
import io.quorate.proto.v1.SnapshotChunk;
import io.quorate.proto.v1.SnapshotCloseReply;
import io.quorate.proto.v1.SnapshotCloseRequest;
import io.quorate.proto.v1.SnapshotManifest;
import io.quorate.proto.v1.SnapshotReadRequest;
import io.quorate.server.grpc.SnapshotEndpoints;
import io.quorate.server.peer.SnapshotClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A test node that serves snapshots over gRPC on loopback. Tests can break its connections and
 * restart it.
 */
final class SendingNode implements AutoCloseable {
  static final String GROUP = "group-1";

  private final Path data;
  private final SnapshotFactory factory;
  private final TransferConfig config;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  final AtomicLong minimumIndex = new AtomicLong();
  private SnapshotServer snapshots;
  private SnapshotEndpoints endpoints;
  private Server server;
  private int port;

  SendingNode(Path data, SnapshotFactory factory, TransferConfig config) throws IOException {
    this.data = data;
    this.factory = factory;
    this.config = config;
    this.snapshots = newSnapshots();
    this.endpoints = new SnapshotEndpoints(snapshots);
    this.server = listen();
  }

  private SnapshotServer newSnapshots() throws IOException {
    var origin = new SnapshotServer.Origin(factory, minimumIndex::get);
    return new SnapshotServer(
        data, group -> Optional.of(origin).filter(own -> group.equals(GROUP)), config);
  }

  private Server listen() throws IOException {
    Server listening =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
            .addService(new Service(endpoints))
            .build()
            .start();
    port = listening.getPort();
    return listening;
  }

  SnapshotServer snapshots() {
    return snapshots;
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  SnapshotClient client(String nodeId) {
    return new SnapshotClient(
        address ->
            channels.computeIfAbsent(
                address + nodeId,
                key -> NettyChannelBuilder.forTarget(address).usePlaintext().build()),
        () -> nodeId,
        Duration.ofSeconds(10));
  }

  /** Resets all connections, and then accepts new ones at the same address. */
  void breakConnections() throws IOException {
    server.shutdownNow();
    await();
    server = listen();
  }

  /**
   * Simulates a process restart, which discards all snapshots that the node was keeping for
   * downloads.
   */
  void restart() throws IOException {
    server.shutdownNow();
    await();
    endpoints.close();
    snapshots.close();
    snapshots = newSnapshots();
    endpoints = new SnapshotEndpoints(snapshots);
    server = listen();
  }

  private void await() {
    try {
      if (!server.awaitTermination(10, TimeUnit.SECONDS)) {
        throw new IllegalStateException("the server did not stop within 10 seconds");
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    server.shutdownNow();
    await();
    endpoints.close();
    snapshots.close();
  }

  private static final class Service extends NodeGrpc.NodeImplBase {
    private final SnapshotEndpoints endpoints;

    Service(SnapshotEndpoints endpoints) {
      this.endpoints = endpoints;
    }

    @Override
    public void snapshotOpen(SnapshotOpenRequest request, StreamObserver<SnapshotManifest> reply) {
      endpoints.open(request, reply);
    }

    @Override
    public void snapshotRead(SnapshotReadRequest request, StreamObserver<SnapshotChunk> reply) {
      endpoints.read(request, reply);
    }

    @Override
    public void snapshotClose(
        SnapshotCloseRequest request, StreamObserver<SnapshotCloseReply> reply) {
      endpoints.close(request, reply);
    }
  }
}
