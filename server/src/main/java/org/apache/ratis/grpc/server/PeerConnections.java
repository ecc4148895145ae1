package org.apache.ratis.grpc.server;

import io.quorate.server.raft.ratis.workaround.PrivateField;
import java.io.IOException;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ClientStreamTracer;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.util.PeerProxyMap;
import org.apache.ratis.util.function.CheckedFunction;

/**
 * Ratis' connections to the other nodes, which can be told another address: Ratis 3.3.0 dials the
 * first one that it hears for as long as the server lives (design 022). No issue is known. Held by
 * {@code MovedNodesIT}. Lives here because Ratis keeps its connections to its package.
 */
public final class PeerConnections {
  private final PeerProxyMap<GrpcServerProtocolClient> connections;

  private final Queue<GrpcServerProtocolClient> dialled = new ConcurrentLinkedQueue<>();

  private final Map<String, LongAdder> bytesSent = new ConcurrentHashMap<>();

  /** Where each peer is dialled. */
  private final Map<RaftPeerId, String> addresses = new ConcurrentHashMap<>();

  /**
   * @param server without groups as yet
   * @param compress entries on their way, but no heartbeats
   */
  public PeerConnections(RaftServer server, boolean compress) {
    this.connections = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
    PrivateField.<CheckedFunction<RaftPeer, GrpcServerProtocolClient, IOException>>replace(
        connections,
        PeerProxyMap.class,
        "createProxy",
        dial ->
            peer -> {
              GrpcServerProtocolClient client = dial.apply(whereItIs(peer));
              dialled.add(client);
              return configure(
                  client,
                  compress,
                  bytesSent.computeIfAbsent(peer.getId().toString(), _ -> new LongAdder()));
            });
  }

  /**
   * Adds byte counting and compression to the stub that sends log entries. Ratis has a setting for
   * neither; the receiver accepts gzip without configuration.
   */
  private static GrpcServerProtocolClient configure(
      GrpcServerProtocolClient client, boolean compress, LongAdder sent) {
    PrivateField.<RaftServerProtocolServiceStub>replace(
        client,
        GrpcServerProtocolClient.class,
        "asyncStub",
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

  private RaftPeer whereItIs(RaftPeer heard) {
    String address = addresses.computeIfAbsent(heard.getId(), id -> heard.getAddress());
    return RaftPeer.newBuilder(heard).setAddress(address).build();
  }

  /**
   * The peer is dialled there from now on; what is under way elsewhere soon fails. Does not block.
   * Returns whether it was dialled elsewhere before.
   */
  public boolean moveTo(String peer, String address) {
    RaftPeerId id = RaftPeerId.valueOf(peer);
    String before = addresses.put(id, address);
    if (before == null || before.equals(address)) {
      return false;
    }
    // Closing the old connections takes seconds.
    Thread.ofVirtual().name("quorate-moved-peer").start(() -> connections.resetProxy(id));
    return true;
  }

  /**
   * Ends all, before the server is closed: an appender of Ratis 3.3.0 that was refused leaves one
   * of its two streams open for ever, and each would keep its connection from ending for 3 s
   * (RATIS-2426). Held by {@code PromotionTest}.
   */
  public void end() {
    for (GrpcServerProtocolClient client : dialled) {
      Stream.of("channel", "hbChannel")
          .map(field -> PrivateField.read(client, GrpcServerProtocolClient.class, field))
          .flatMap(Stream::ofNullable)
          .forEach(channel -> ((ManagedChannel) channel).shutdownNow());
    }
  }

  /** The next call to the peer dials at once. */
  public void resetBackoff(String peer) throws IOException {
    connections.getProxy(RaftPeerId.valueOf(peer)).resetConnectBackoff();
  }
}
