package org.apache.ratis.grpc.server;

import io.quorate.server.ratis.workaround.PrivateField;
import java.io.IOException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ClientStreamTracer;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.util.NettyUtils;
import org.apache.ratis.util.PeerProxyMap;
import org.apache.ratis.util.function.CheckedFunction;

/**
 * Manages Ratis' connections to the other nodes, and allows a peer's address to change. Ratis 3.3.1
 * uses the first address that it sees for the lifetime of the server
 * (docs/development/design/membership.md). Tested by {@code MovedNodesIT}. This class is in Ratis'
 * package because the connections are not public. Thread-safe.
 */
public final class PeerConnections {
  private final PeerProxyMap<GrpcServerProtocolClient> connections;

  private final Queue<GrpcServerProtocolClient> clients = new ConcurrentLinkedQueue<>();

  private final Map<String, LongAdder> bytesSent = new ConcurrentHashMap<>();

  /** The address that is currently used to connect to each peer. */
  private final Map<RaftPeerId, String> addresses = new ConcurrentHashMap<>();

  /**
   * Hooks into the way the server creates connections.
   *
   * @param server a server that has no groups yet
   * @param compress whether to compress log entries; heartbeats are never compressed
   * @param channels returns a channel builder with the transport security for an address
   */
  public PeerConnections(
      RaftServer server, boolean compress, Function<String, NettyChannelBuilder> channels) {
    int window = GrpcConfigKeys.flowControlWindow(server.getProperties(), _ -> {}).getSizeInt();
    this.connections = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
    PrivateField.CLIENT_FACTORY
        .<CheckedFunction<RaftPeer, GrpcServerProtocolClient, IOException>>replace(
            connections,
            dial ->
                peer -> {
                  RaftPeer current = withCurrentAddress(peer);
                  GrpcServerProtocolClient client = dial.apply(current);
                  replaceChannels(
                      client, channels.apply(current.getAddress()).flowControlWindow(window));
                  clients.add(client);
                  return configure(
                      client,
                      compress,
                      bytesSent.computeIfAbsent(peer.getId().toString(), _ -> new LongAdder()));
                });
  }

  /**
   * Replaces the plaintext channels that Ratis has created, before they connect. Ratis has no hook
   * for its channel builder, so the settings that it applies are repeated here.
   */
  private void replaceChannels(GrpcServerProtocolClient client, NettyChannelBuilder builder) {
    if (PrivateField.STUB_POOL.find(client) != null) {
      throw new IllegalStateException("Ratis' stub pool is not supported, because it bypasses TLS");
    }
    builder.disableRetry();
    // Stay connected, so that a new leader need not connect. gRPC treats more than 30 days as no
    // timeout.
    builder.idleTimeout(365, TimeUnit.DAYS);
    if (PrivateField.CLIENT_EVENT_LOOPS.find(client) instanceof EventLoopGroup group) {
      builder.channelType(NettyUtils.getSocketChannelClass(group)).eventLoopGroup(group);
    }
    ManagedChannel channel = replaceChannel(client, PrivateField.CHANNEL, builder);
    PrivateField.ASYNC_STUB.set(client, RaftServerProtocolServiceGrpc.newStub(channel));
    PrivateField.BLOCKING_STUB.set(client, RaftServerProtocolServiceGrpc.newBlockingStub(channel));
    if (PrivateField.HEARTBEAT_CHANNEL.find(client) != null) {
      ManagedChannel heartbeats = replaceChannel(client, PrivateField.HEARTBEAT_CHANNEL, builder);
      PrivateField.HEARTBEAT_STUB.set(client, RaftServerProtocolServiceGrpc.newStub(heartbeats));
    }
  }

  private static ManagedChannel replaceChannel(
      GrpcServerProtocolClient client, PrivateField field, NettyChannelBuilder builder) {
    ManagedChannel channel = builder.build();
    ((ManagedChannel) field.get(client)).shutdownNow();
    field.set(client, channel);
    return channel;
  }

  /**
   * Adds byte counting and compression to the stub that sends log entries. Ratis has a setting for
   * neither; the receiver accepts gzip without configuration.
   */
  private static GrpcServerProtocolClient configure(
      GrpcServerProtocolClient client, boolean compress, LongAdder sent) {
    PrivateField.ASYNC_STUB.<RaftServerProtocolServiceStub>replace(
        client,
        stub ->
            (compress ? stub.withCompression("gzip") : stub)
                .withInterceptors(new WireCounter(sent)));
    return client;
  }

  private static final class WireCounter extends ClientStreamTracer.Factory
      implements ClientInterceptor {
    private final LongAdder sent;

    WireCounter(LongAdder sent) {
      this.sent = sent;
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return next.newCall(method, options.withStreamTracerFactory(this));
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void outboundWireSize(long bytes) {
          sent.add(bytes);
        }
      };
    }
  }

  /** Returns the bytes of log entries sent to the peer, after compression. */
  public long bytesSent(String peer) {
    LongAdder sent = bytesSent.get(peer);
    return sent == null ? 0 : sent.sum();
  }

  /** Returns the bytes of log entries sent to all peers, after compression. */
  public long bytesSent() {
    return bytesSent.values().stream().mapToLong(LongAdder::sum).sum();
  }

  private RaftPeer withCurrentAddress(RaftPeer peer) {
    String address = addresses.computeIfAbsent(peer.getId(), id -> peer.getAddress());
    return RaftPeer.newBuilder(peer).setAddress(address).build();
  }

  /**
   * Uses the given address for the peer from now on, and returns whether a different address was in
   * use before. In-flight calls to the old address fail shortly afterward. Does not block.
   */
  public boolean updateAddress(String peer, String address) {
    RaftPeerId id = RaftPeerId.valueOf(peer);
    String before = addresses.put(id, address);
    if (before == null || before.equals(address)) {
      return false;
    }
    // Close the connections to the old address on another thread, because closing them takes
    // seconds and this method must not block.
    Thread.ofVirtual().name("quorate-peer-reconnect").start(() -> connections.resetProxy(id));
    return true;
  }

  /**
   * Closes all connections. Call before closing the server: a Ratis 3.3.1 log appender whose call
   * was rejected never closes one of its two streams, and each such stream would delay the shutdown
   * of its connection by 3 s (RATIS-2426). Tested by {@code PromotionProtocolIT}.
   */
  public void closeAll() {
    for (GrpcServerProtocolClient client : clients) {
      channels(client).forEach(ManagedChannel::shutdownNow);
    }
  }

  /** Resets the reconnect backoff, so that the next call to the peer connects immediately. */
  public void resetBackoff(String peer) throws IOException {
    connections.getProxy(RaftPeerId.valueOf(peer)).resetConnectBackoff();
  }

  /** Starts to connect all channels to the peer, and returns whether they are already connected. */
  public boolean connect(String peer) {
    try {
      var connected = true;
      for (var channel : channels(connections.getProxy(RaftPeerId.valueOf(peer))).toList()) {
        connected &= channel.getState(/* requestConnection= */ true) == ConnectivityState.READY;
      }
      return connected;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns whether the last attempt of every channel to connect to the peer has failed. */
  public boolean isUnreachable(RaftPeerId peer) {
    try {
      return channels(connections.getProxy(peer))
          .map(channel -> channel.getState(/* requestConnection= */ false))
          .allMatch(ConnectivityState.TRANSIENT_FAILURE::equals);
    } catch (IOException e) {
      return false;
    }
  }

  private static Stream<ManagedChannel> channels(GrpcServerProtocolClient client) {
    return Stream.of(PrivateField.CHANNEL, PrivateField.HEARTBEAT_CHANNEL)
        .flatMap(field -> Stream.ofNullable((ManagedChannel) field.find(client)));
  }
}
