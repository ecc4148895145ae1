package io.quorate.server.transport.rpc;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollChannelOption;

/** Makes a channel to an address ({@code host:port}); it connects on its first call. */
@FunctionalInterface
public interface Dialer {
  /** Most bytes of one frame. */
  int FRAME_BYTES = 16 * 1024 * 1024;

  /** A connection on which the other side's kernel says nothing for so long is thrown away. */
  int SILENCE_MS = 2000;

  ManagedChannel dial(String address);

  /** Without TLS. */
  static Dialer plaintext() {
    return address -> configure(NettyChannelBuilder.forTarget(address).usePlaintext()).build();
  }

  /**
   * What every channel between nodes needs, whatever its credentials: callbacks on the transport's
   * thread (ours never block), room for a frame, an end when packets vanish (on Linux), and a
   * connection attempt that ends soon, so that the next one sends a new SYN instead of waiting for
   * the kernel's back-off.
   */
  static NettyChannelBuilder configure(NettyChannelBuilder channel) {
    if (Epoll.isAvailable()) {
      channel
          .withOption(EpollChannelOption.TCP_USER_TIMEOUT, SILENCE_MS)
          .withOption(EpollChannelOption.TCP_KEEPIDLE, 1)
          .withOption(EpollChannelOption.TCP_KEEPINTVL, 1);
    }
    return channel
        .directExecutor()
        .disableRetry()
        .maxInboundMessageSize(FRAME_BYTES)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, 1000);
  }
}
