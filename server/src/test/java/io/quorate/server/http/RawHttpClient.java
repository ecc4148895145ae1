package io.quorate.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/** Opens plain sockets to an HTTP server, for tests that control when each byte is sent. */
final class RawHttpClient implements AutoCloseable {
  private final int port;
  private final List<Socket> sockets = new ArrayList<>();

  RawHttpClient(int port) {
    this.port = port;
  }

  /** Opens a connection and sends the given text on it. */
  Socket connect(String text) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    sockets.add(socket);
    socket.setSoTimeout(20_000);
    send(socket, text);
    return socket;
  }

  static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
  }

  /** Returns a complete request that sets a key. */
  static String put(String key, String value) {
    String body = "{\"value\":\"" + value + "\"}";
    return putHeaders(key, body.length()) + "\r\n" + body;
  }

  /** Returns the headers of a request that sets a key, without the empty line that ends them. */
  static String putHeaders(String key, int bodyBytes) {
    return "PUT /v1/keys/%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n"
        .formatted(key, bodyBytes);
  }

  /** Reads a complete response and returns its status code, or -1 if the connection is closed. */
  static int status(Socket socket) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = socket.getInputStream().read();
      if (next < 0) {
        return -1;
      }
      head.append((char) next);
    }
    for (String header : head.toString().lines().toList()) {
      if (header.startsWith("Content-Length: ")) {
        int length = Integer.parseInt(header.substring("Content-Length: ".length()));
        var _ = socket.getInputStream().readNBytes(length);
      }
    }
    return Integer.parseInt(head.substring("HTTP/1.1 ".length(), "HTTP/1.1 200".length()));
  }

  @Override
  public void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
