package io.quorate.embedded;

import io.quorate.server.concurrent.Resources;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Ports for a node that nobody listens on at this moment. */
final class FreePorts {
  private static final List<String> KEYS =
      List.of("listen.grpc_port", "listen.raft_port", "listen.http_port");

  private FreePorts() {}

  /** By configuration key. */
  static Map<String, String> of(String host) throws IOException {
    Map<String, String> ports = new TreeMap<>();
    try (Resources open = new Resources()) { // until all are known: no port comes twice
      for (String key : KEYS) {
        ServerSocket socket = open.add(new ServerSocket());
        socket.bind(new InetSocketAddress(host, 0));
        ports.put(key, Integer.toString(socket.getLocalPort()));
      }
    }
    return ports;
  }
}
