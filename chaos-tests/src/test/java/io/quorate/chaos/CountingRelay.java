package io.quorate.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.LongAdder;

/** Relays TCP connections to a local port, and counts the bytes that the server sends. */
final class CountingRelay {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final LongAdder fromServer = new LongAdder();

  CountingRelay(int serverPort) throws IOException {
    Thread.startVirtualThread(
        () -> {
          try {
            while (true) {
              var client = listener.accept();
              var server = new Socket(listener.getInetAddress(), serverPort);
              Thread.startVirtualThread(() -> copy(client, server, new LongAdder()));
              Thread.startVirtualThread(() -> copy(server, client, fromServer));
            }
          } catch (IOException e) {
            TestLog.line("the relay has stopped: %s", e);
          }
        });
  }

  private static void copy(Socket from, Socket to, LongAdder bytes) {
    try (from;
        to) {
      var buffer = new byte[64 << 10];
      for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
        bytes.add(count);
        to.getOutputStream().write(buffer, 0, count);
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
