package io.quorate.client.internal;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.quorate.net.HostResolver;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Creates gRPC channels. Each channel represents a single connection and is discarded when that
 * connection breaks, because gRPC's own reconnect backoff of up to two minutes would delay noticing
 * a restarted node.
 *
 * <p>Thread-safe. The event loop opens the streaming connections, and application threads open
 * channels for one-off requests.
 */
final class ChannelFactory {
  static final String UNRESOLVED_MESSAGE =
      "the host name cannot be resolved; check its spelling, or add it to DNS";

  private static final int MAX_CONNECT_TIMEOUT_MS = 30_000;
  private static final int MAX_MESSAGE_BYTES = 64 << 20;
  private static final int WINDOW_BYTES = 4 << 20;

  /**
   * The interceptor that adds the expected cluster ID and epoch to every gRPC call, so that nodes
   * of other clusters reject the call.
   */
  final ClusterIdentityInterceptor identity = new ClusterIdentityInterceptor();

  final ChannelSecurity security;

  private final ClientEventLoop loop;
  private final String userAgent;
  private final HostResolver resolver = new HostResolver();
  private final Set<ManagedChannel> opened = ConcurrentHashMap.newKeySet();

  ChannelFactory(ClientEventLoop loop, ChannelSecurity security, String clientName) {
    this.userAgent =
        clientName.isEmpty() ? "java" : URLEncoder.encode(clientName, StandardCharsets.UTF_8);
    this.loop = loop;
    this.security = security;
  }

  /**
   * Creates a channel. The channel does not connect until it is first used.
   *
   * @param address the node's address as {@code host:port}
   * @param timeoutMs the time allowed for the connection to become usable; each IP address of the
   *     host gets half of it
   */
  ManagedChannel open(String address, long timeoutMs) {
    opened.removeIf(ManagedChannel::isTerminated);
    var channel =
        build(address, (int) Math.min(MAX_CONNECT_TIMEOUT_MS, Math.max(1, timeoutMs / 2)));
    opened.add(channel);
    return channel;
  }

  /** Closes every channel, which fails the calls on it. */
  void closeAll() {
    opened.forEach(ManagedChannel::shutdownNow);
  }

  /** Returns whether every channel created by this instance has terminated. */
  boolean allTerminated() {
    return opened.stream().allMatch(ManagedChannel::isTerminated);
  }

  /**
   * Resolves the host name of an address. gRPC would do this itself, but it logs a warning for
   * every failed attempt. May block for as long as the system resolver takes, so it must run on
   * {@link ClientEventLoop#dnsExecutor}.
   */
  List<InetAddress> resolve(String address) throws UnknownHostException {
    return resolver.resolve(address.substring(0, address.lastIndexOf(':')));
  }

  private ManagedChannel build(String address, int connectMs) {
    return security
        .channelTo(address, resolver)
        .eventLoopGroup(loop.group())
        .channelType(NioSocketChannel.class)
        .intercept(identity)
        .userAgent(userAgent)
        .directExecutor()
        .offloadExecutor(loop.dnsExecutor())
        .disableServiceConfigLookUp()
        .disableRetry()
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMs)
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(2, TimeUnit.SECONDS)
        .flowControlWindow(WINDOW_BYTES)
        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
        .build();
  }
}
