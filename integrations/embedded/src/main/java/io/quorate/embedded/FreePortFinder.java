package io.quorate.embedded;

import io.quorate.server.concurrent.CloseableStack;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Finds ports that are currently free for a node's gRPC, Raft and HTTP listeners. */
final class FreePortFinder {
  private static final List<String> KEYS =
      List.of("listen.grpc_port", "listen.raft_port", "listen.http_port");

  private FreePortFinder() {}

  /** Returns three distinct free ports on the host, keyed by setting name. */
  static Map<String, String> of(String host) throws IOException {
    Map<String, String> ports = new TreeMap<>();
    // Keep all sockets open until the end, so that the same port is not chosen twice.
    try (CloseableStack sockets = new CloseableStack()) {
      for (String key : KEYS) {
        ServerSocket socket = sockets.add(new ServerSocket());
        socket.bind(new InetSocketAddress(host, 0));
        ports.put(key, Integer.toString(socket.getLocalPort()));
      }
    }
    return ports;
  }
}
