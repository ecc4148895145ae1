package io.quorate.server.node;

import io.quorate.server.api.StartupException;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * Checks that the Raft port is free before Ratis binds it. If the port is in use, Ratis exits the
 * process or hangs.
 */
public final class RaftPortCheck {
  private RaftPortCheck() {}

  /** Throws {@link StartupException} if the port cannot be opened. */
  public static void check(NodeConfig config) {
    String host = config.get(NetworkSettings.LISTEN_HOST);
    int port = config.get(NetworkSettings.RAFT_PORT);
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
    } catch (IOException e) {
      throw StartupException.port("Raft", host, port, "listen.raft_port", e);
    }
  }
}
