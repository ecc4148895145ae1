package io.quorate.server.cluster.failover;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP proxy that lets tests break existing connections and refuse new ones. */
final class TcpProxy implements AutoCloseable {
  private final ServerSocket server = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicInteger count = new AtomicInteger();
  private volatile boolean refusing;
  private volatile int target;

  TcpProxy() throws IOException {
    Thread.ofVirtual().start(this::accept);
  }

  /** Sets the destination of new connections, given as {@code localhost:port}. */
  void target(String address) {
    target = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  String address() {
    return "localhost:" + server.getLocalPort();
  }

  private void accept() {
    try {
      while (true) {
        Socket in = server.accept();
        Socket out = new Socket(InetAddress.getLoopbackAddress(), target);
        count.incrementAndGet();
        sockets.add(in);
        sockets.add(out);
        // A concurrent call to refuse() may have missed these sockets, so close them here.
        if (refusing) {
          breakConnections();
          return;
        }
        Thread.ofVirtual().start(() -> pump(in, out));
        Thread.ofVirtual().start(() -> pump(out, in));
      }
    } catch (IOException e) {
      // Closing the proxy makes accept() throw, which is the normal way for this loop to end.
    }
  }

  private static void pump(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // Tests break connections on purpose, and both sockets are already closed at this point.
    }
  }

  /** Returns the total number of connections accepted so far. */
  int connections() {
    return count.get();
  }

  void breakConnections() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    sockets.clear();
  }

  /** Closes all connections and refuses new ones, as if the target process had exited. */
  void refuse() throws IOException {
    refusing = true;
    server.close();
    breakConnections();
  }

  @Override
  public void close() throws IOException {
    refuse();
  }
}
