package io.quorate.server.node;

import io.quorate.server.api.StartupException;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Tries the port that Ratis will open: it would end the process, or hang, when it is taken. */
final class PortCheck {
  private PortCheck() {}

  static void check(NodeConfig.Listen listen) {
    String host = listen.host();
    int port = listen.raftPort();
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
    } catch (IOException e) {
      throw new StartupException(
          "port %s:%d cannot be opened: %s. Another process has it, or the address is not one of this machine; see listen.raft_port"
              .formatted(host, port, e.getMessage()),
          e);
    }
  }
}
