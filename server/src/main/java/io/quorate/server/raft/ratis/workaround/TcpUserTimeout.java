package io.quorate.server.raft.ratis.workaround;

import java.time.Duration;
import org.apache.ratis.thirdparty.io.netty.bootstrap.ChannelInitializerExtension;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollSocketChannelConfig;

/**
 * Ends connections to other nodes whose packets vanish. Ratis 3.3.0 has no setting for that and
 * trusts them for a quarter of an hour, in which two followers cannot elect a leader (design 022).
 * No issue is known. Held by {@code SilentConnectionsIT}. Can go when Ratis lets its channels to
 * other servers be configured.
 *
 * <p>Netty finds it as a service.
 */
public final class TcpUserTimeout extends ChannelInitializerExtension {
  private static volatile int silenceMs;

  /**
   * For all connections that Ratis opens in this process; the first call counts. Must come before
   * there is one.
   */
  public static synchronized void install(Duration silence) {
    if (silenceMs == 0) {
      System.setProperty(EXTENSIONS_SYSTEM_PROPERTY, "serviceload");
      silenceMs = Math.toIntExact(silence.toMillis());
    }
  }

  @Override
  public void postInitializeClientChannel(Channel channel) {
    // A new attempt sends a new packet; the kernel's own wait grows.
    channel.config().setConnectTimeoutMillis(silenceMs);
    if (channel.config() instanceof EpollSocketChannelConfig socket) {
      // The kernel looks after it: it answers for a process that gets no processor, too.
      socket.setTcpUserTimeout(silenceMs).setTcpKeepIdle(1).setTcpKeepIntvl(1);
    }
  }
}
