package io.quorate.server.ratis.workaround;

import java.time.Duration;
import org.apache.ratis.thirdparty.io.netty.bootstrap.ChannelInitializerExtension;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollSocketChannelConfig;

/**
 * Sets {@code TCP_USER_TIMEOUT} on Ratis' outgoing connections, so that a connection whose packets
 * are being dropped closes quickly. Ratis 3.3.1 has no such setting and keeps the connection for
 * about 15 minutes, during which two followers cannot elect a leader
 * (docs/development/design/membership.md). Tested by {@code SilentConnectionsIT}. This class can be
 * removed when Ratis makes its channels to other servers configurable.
 *
 * <p>Netty loads this class through {@code ServiceLoader}.
 */
public final class TcpUserTimeout extends ChannelInitializerExtension {
  private static volatile int timeoutMs;

  /**
   * Sets the timeout for all connections that Ratis opens in this process. Only the first call has
   * an effect, and it must precede the first connection.
   */
  public static synchronized void install(Duration timeout) {
    if (timeoutMs == 0) {
      System.setProperty(EXTENSIONS_SYSTEM_PROPERTY, "serviceload");
      timeoutMs = Math.toIntExact(timeout.toMillis());
    }
  }

  @Override
  public void postInitializeClientChannel(Channel channel) {
    // Time out and reconnect, which sends a new SYN, instead of waiting for the kernel's growing
    // retransmission delay.
    channel.config().setConnectTimeoutMillis(timeoutMs);
    if (channel.config() instanceof EpollSocketChannelConfig socket) {
      // The peer's kernel responds to keepalive probes, so a process that is starved of CPU is not
      // disconnected.
      socket.setTcpUserTimeout(timeoutMs).setTcpKeepIdle(1).setTcpKeepIntvl(1);
    }
  }
}
