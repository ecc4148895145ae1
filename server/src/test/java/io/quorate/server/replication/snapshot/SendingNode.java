package io.quorate.server.replication.snapshot;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.internal.v1.CheckpointOpenRequest;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.CheckpointChunk;
import io.quorate.proto.v1.CheckpointCloseReply;
import io.quorate.proto.v1.CheckpointCloseRequest;
import io.quorate.proto.v1.CheckpointManifest;
import io.quorate.proto.v1.CheckpointReadRequest;
import io.quorate.server.grpc.CheckpointEndpoints;
import io.quorate.server.peer.CheckpointClient;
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
 * A test node that serves checkpoints over gRPC on loopback. Tests can break its connections and
 * restart it.
 */
final class SendingNode implements AutoCloseable {
  static final String GROUP = "group-1";

  private final Path data;
  private final CheckpointFactory factory;
  private final TransferConfig config;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  final AtomicLong minimumIndex = new AtomicLong();
  private CheckpointServer checkpoints;
  private CheckpointEndpoints endpoints;
  private Server server;
  private int port;

  SendingNode(Path data, CheckpointFactory factory, TransferConfig config) throws IOException {
    this.data = data;
    this.factory = factory;
    this.config = config;
    this.checkpoints = newCheckpoints();
    this.endpoints = new CheckpointEndpoints(checkpoints);
    this.server = listen();
  }

  private CheckpointServer newCheckpoints() throws IOException {
    var origin = new CheckpointServer.Origin(factory, minimumIndex::get);
    return new CheckpointServer(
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

  CheckpointServer checkpoints() {
    return checkpoints;
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  CheckpointClient client(String nodeId) {
    return new CheckpointClient(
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
    checkpoints.close();
    checkpoints = newCheckpoints();
    endpoints = new CheckpointEndpoints(checkpoints);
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
    checkpoints.close();
  }

  private static final class Service extends NodeGrpc.NodeImplBase {
    private final CheckpointEndpoints endpoints;

    Service(CheckpointEndpoints endpoints) {
      this.endpoints = endpoints;
    }

    @Override
    public void checkpointOpen(
        CheckpointOpenRequest request, StreamObserver<CheckpointManifest> reply) {
      endpoints.open(request, reply);
    }

    @Override
    public void checkpointRead(
        CheckpointReadRequest request, StreamObserver<CheckpointChunk> reply) {
      endpoints.read(request, reply);
    }

    @Override
    public void checkpointClose(
        CheckpointCloseRequest request, StreamObserver<CheckpointCloseReply> reply) {
      endpoints.close(request, reply);
    }
  }
}
