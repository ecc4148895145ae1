package io.quorate.client.internal;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Makes channels. One channel is one connection and is thrown away when it breaks: gRPC's own
 * reconnecting backs off up to two minutes, which would hide a restarted node. Thread-safe: links
 * are opened by the loop, connections for one question by whoever asks.
 */
final class Channels {
  static final String UNRESOLVED = "the name cannot be resolved; correct it, or add it to DNS";

  private static final int MOST_CONNECT_MS = 30_000;
  private static final int MAX_MESSAGE_BYTES = 64 << 20;
  private static final int WINDOW_BYTES = 4 << 20;

  /** Of every call on them. */
  final ClusterIdentity group = new ClusterIdentity();

  private final ClientEventLoop loop;
  private final Set<ManagedChannel> opened = ConcurrentHashMap.newKeySet();

  Channels(ClientEventLoop loop) {
    this.loop = loop;
  }

  /**
   * Nothing is connected yet.
   *
   * @param address {@code host:port}
   * @param patienceMs for the connection to be of use; half of it for each address of the host
   */
  ManagedChannel open(String address, long patienceMs) {
    opened.removeIf(ManagedChannel::isTerminated);
    var channel = build(address, (int) Math.min(MOST_CONNECT_MS, Math.max(1, patienceMs / 2)));
    opened.add(channel);
    return channel;
  }

  /** Whether everything that was opened and shut down has come to its end. */
  boolean isQuiet() {
    return opened.stream().allMatch(ManagedChannel::isTerminated);
  }

  /**
   * What gRPC would do, but log a warning at each attempt for as long as the client lives. Blocks
   * for as long as the system's resolver takes: only for threads of {@link ClientEventLoop#names}.
   */
  static InetAddress resolve(String address) throws UnknownHostException {
    return InetAddress.getByName(address.substring(0, address.lastIndexOf(':')));
  }

  private ManagedChannel build(String address, int connectMs) {
    var path = address.replace("[", "%5B").replace("]", "%5D"); // of an IPv6 address
    return NettyChannelBuilder.forTarget("dns:///" + path)
        .eventLoopGroup(loop.group())
        .channelType(NioSocketChannel.class)
        .intercept(group)
        .directExecutor()
        .offloadExecutor(loop.names())
        .proxyDetector(target -> null)
        .disableServiceConfigLookUp()
        .disableRetry()
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMs)
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(2, TimeUnit.SECONDS)
        .flowControlWindow(WINDOW_BYTES)
        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
        .usePlaintext()
        .build();
  }
}
