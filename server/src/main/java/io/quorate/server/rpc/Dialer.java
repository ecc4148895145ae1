package io.quorate.server.rpc;

import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollChannelOption;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.security.TransportSecurity;
import java.util.List;

/**
 * Creates a gRPC channel to an address ({@code host:port}). The channel connects on its first call.
 */
@FunctionalInterface
public interface Dialer {
  /** The maximum size of a message between nodes, in bytes. */
  int MAX_FRAME_BYTES = 16 * 1024 * 1024;

  /**
   * The value of the {@code TCP_USER_TIMEOUT} socket option. A connection is closed if sent data
   * stays unacknowledged for this long.
   */
  int USER_TIMEOUT_MS = 2000;

  ManagedChannel dial(String address);

  /** Returns a dialer whose channels do not use TLS. */
  static Dialer plaintext() {
    return of(TransportSecurity.DISABLED);
  }

  /** Returns a dialer whose channels use a node's TLS mode and its current peer certificate. */
  static Dialer of(TransportSecurity security) {
    return of(security, List.of());
  }

  /** Returns a dialer that also uses the {@linkplain NodeConfig#interceptors interceptors}. */
  static Dialer of(TransportSecurity security, NodeConfig config) {
    return of(security, config.interceptors(ClientInterceptor.class));
  }

  private static Dialer of(TransportSecurity security, List<ClientInterceptor> interceptors) {
    var tls = new GrpcTls(security);
    return address -> configure(tls.channelTo(address)).intercept(interceptors).build();
  }

  /**
   * Applies the settings that every node-to-node channel needs, with or without TLS. Callbacks run
   * on the transport thread, since they never block. The message size limit is {@link
   * #MAX_FRAME_BYTES}. On Linux, {@code TCP_USER_TIMEOUT} closes a connection whose packets go
   * unacknowledged. The connect timeout is short, so that a new attempt is made instead of waiting
   * for the kernel to retransmit the SYN.
   */
  static NettyChannelBuilder configure(NettyChannelBuilder channel) {
    if (Epoll.isAvailable()) {
      channel
          .withOption(EpollChannelOption.TCP_USER_TIMEOUT, USER_TIMEOUT_MS)
          .withOption(EpollChannelOption.TCP_KEEPIDLE, 1)
          .withOption(EpollChannelOption.TCP_KEEPINTVL, 1);
    }
    return channel
        .directExecutor()
        .disableRetry()
        .maxInboundMessageSize(MAX_FRAME_BYTES)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, 1000);
  }
}
