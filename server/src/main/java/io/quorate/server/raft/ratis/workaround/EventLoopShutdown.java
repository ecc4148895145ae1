package io.quorate.server.raft.ratis.workaround;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;

/**
 * Ends the threads of Ratis' sockets when a server closes: Ratis 3.3.0 closes what uses them first,
 * and yet waits until they have had nothing to do for two seconds. No issue is known. Held by
 * {@code SingleVoterTest}. Can go when Ratis shuts its event loops down with a shorter quiet
 * period.
 */
public final class EventLoopShutdown {
  /** For the last answers of what this node was asked. */
  private static final long QUIET_MS = 100;

  private static final long PATIENCE_MS = 5000;

  private EventLoopShutdown() {}

  /** Before the server closes. */
  public static void install(RaftServer server) {
    RaftServerRpc sockets = server.getServerRpc();
    for (String threads : List.of("serverWorkers", "serverBosses")) {
      PrivateField.replace(sockets, sockets.getClass(), threads, EventLoopShutdown::soon);
    }
  }

  /** Ratis keeps the field for the end alone. */
  private static EventLoopGroup soon(EventLoopGroup threads) {
    return (EventLoopGroup)
        Proxy.newProxyInstance(
            EventLoopShutdown.class.getClassLoader(),
            new Class<?>[] {EventLoopGroup.class},
            (proxy, method, arguments) ->
                method.getName().equals("shutdownGracefully")
                    ? threads.shutdownGracefully(QUIET_MS, PATIENCE_MS, TimeUnit.MILLISECONDS)
                    : method.invoke(threads, arguments));
  }
}
