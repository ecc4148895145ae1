package io.quorate.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;

/**
 * Relays TCP connections to a local port, as a load balancer does, and injects faults into them.
 */
final class TcpRelay {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final LongAdder fromServer = new LongAdder();
  private final Queue<Socket> clients = new ConcurrentLinkedQueue<>();
  private volatile Set<Socket> muted = Set.of();
  private volatile int serverPort;

  TcpRelay(int serverPort) throws IOException {
    this.serverPort = serverPort;
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          relay(listener.accept());
        }
      } catch (IOException e) {
        TestLog.line("the relay has stopped: %s", e);
      }
    });
  }

  private void relay(Socket client) throws IOException {
    try {
      var server = new Socket(listener.getInetAddress(), serverPort);
      clients.add(client);
      Thread.startVirtualThread(() -> copy(client, server, new LongAdder()));
      Thread.startVirtualThread(() -> copy(server, client, fromServer));
    } catch (IOException e) {
      client.close(); // The server is down.
    }
  }

  /** Selects another server. The current connections stay with theirs. */
  void sendNewConnectionsTo(int port) {
    serverPort = port;
  }

  /** Discards all that the server sends on the current connections, but still delivers requests. */
  void discardResponses() {
    muted = Set.copyOf(clients);
  }

  /** Closes all current connections, wherever they are in their streams. */
  void cut() {
    for (var client = clients.poll(); client != null; client = clients.poll()) {
      try {
        client.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void copy(Socket from, Socket to, LongAdder bytes) {
    try (from;
        to) {
      var buffer = new byte[64 << 10];
      for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
        bytes.add(count);
        if (!muted.contains(to)) to.getOutputStream().write(buffer, 0, count);
      }
    } catch (IOException e) {
      // The other direction has closed the connection.
    }
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  long bytesFromServer() {
    return fromServer.sum();
  }

  void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
