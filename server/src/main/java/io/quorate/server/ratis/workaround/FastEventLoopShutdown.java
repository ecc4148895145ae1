package io.quorate.server.ratis.workaround;

import java.lang.reflect.Proxy;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;

/**
 * Speeds up the shutdown of Ratis' Netty event loops when a server closes. Ratis 3.3.1 waits until
 * they have been idle for two seconds, although it has already closed everything that uses them.
 * Tested by {@code SingleVoterIT}. This class can be removed when Ratis uses a shorter quiet
 * period.
 */
public final class FastEventLoopShutdown {
  /**
   * How long Netty's event loops must be idle before they shut down, which leaves time to send the
   * last responses.
   */
  private static final long QUIET_PERIOD_MS = 100;

  private static final long SHUTDOWN_TIMEOUT_MS = 5000;

  private FastEventLoopShutdown() {}

  /**
   * Shortens the idle period that the server's Netty event loops wait for at shutdown. Call before
   * the server is closed.
   */
  public static void install(RaftServer server) {
    RaftServerRpc rpc = server.getServerRpc();
    PrivateField.SERVER_WORKERS.replace(rpc, FastEventLoopShutdown::withShortQuietPeriod);
    PrivateField.SERVER_BOSSES.replace(rpc, FastEventLoopShutdown::withShortQuietPeriod);
  }

  /**
   * Returns a proxy for the event loop group that shuts down with a short quiet period. Ratis uses
   * the replaced field only at shutdown.
   */
  private static EventLoopGroup withShortQuietPeriod(EventLoopGroup group) {
    return (EventLoopGroup)
        Proxy.newProxyInstance(
            FastEventLoopShutdown.class.getClassLoader(),
            new Class<?>[] {EventLoopGroup.class},
            (proxy, method, arguments) ->
                method.getName().equals("shutdownGracefully")
                    ? group.shutdownGracefully(
                        QUIET_PERIOD_MS, SHUTDOWN_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    : method.invoke(group, arguments));
  }
}
