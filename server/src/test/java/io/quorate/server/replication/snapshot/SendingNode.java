package io.quorate.server.replication.snapshot;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.server.api.RequestException;
import io.quorate.server.grpc.SnapshotService;
import io.quorate.server.peer.SnapshotClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.security.TransportSecurity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A test node that serves snapshots over gRPC on loopback. Tests can break its connections and
 * restart it.
 */
public final class SendingNode implements AutoCloseable {
  public static final String GROUP = "group-1";

  private final Path data;
  private final SnapshotFactory factory;
  private final TransferConfig config;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  final AtomicLong minimumIndex = new AtomicLong();
  private SnapshotServer snapshots;
  private SnapshotService service;
  private Server server;
  private int port;

  public SendingNode(Path data, SnapshotFactory factory, TransferConfig config) throws IOException {
    this.data = data;
    this.factory = factory;
    this.config = config;
    this.snapshots = newSnapshots();
    this.service = newService(snapshots, true);
    this.server = listen();
  }

  private SnapshotServer newSnapshots() throws IOException {
    var origin = new SnapshotServer.Origin(factory, minimumIndex::get);
    return new SnapshotServer(
        data, group -> Optional.of(origin).filter(own -> group.equals(GROUP)), config);
  }

  /** Returns a service without TLS that cannot ship its log to mirrors. */
  static SnapshotService newService(SnapshotServer snapshots, boolean isMember) {
    return new SnapshotService(
        snapshots,
        () -> {
          throw RequestException.unavailable("no log");
        },
        isMember,
        PeerVerifier.withoutMembers(TransportSecurity.DISABLED),
        new GrpcErrorMapper("sender"));
  }

  private Server listen() throws IOException {
    Server listening =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
            .addService(service)
            .build()
            .start();
    port = listening.getPort();
    return listening;
  }

  SnapshotServer snapshots() {
    return snapshots;
  }

  public String address() {
    return "127.0.0.1:" + port;
  }

  public SnapshotClient client(String nodeId) {
    return new SnapshotClient(
        address ->
            channels.computeIfAbsent(
                address + nodeId,
                key -> NettyChannelBuilder.forTarget(address).usePlaintext().build()),
        SnapshotRequester.member(nodeId, false));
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
    service.close();
    snapshots.close();
    snapshots = newSnapshots();
    service = newService(snapshots, true);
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
    service.close();
    snapshots.close();
  }
}
