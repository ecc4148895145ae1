package io.quorate.server.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.storage.disk.FileDescriptorBudget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConnectionLimiterTest {
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  private static final String NO_SETTINGS = "\0\0\0\4\0\0\0\0\0";

  private final AtomicLong open = new AtomicLong();
  private final AtomicLong nanos = new AtomicLong();
  private final Server server =
      NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .protocolNegotiator(
              new ConnectionLimiter(
                  new FileDescriptorBudget(() -> 100, open::get, nanos::get),
                  TransportSecurity.DISABLED))
          .build();

  @BeforeEach
  void start() throws IOException {
    server.start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  @Test
  void evictsTheIdleConnectionAndKeepsActiveOnesAtTheLimit() throws IOException {
    try (var client = connect();
        var idle = connect()) {
      handshake(client);
      assertNotEquals(
          -1, idle.getInputStream().read(), "expected the server's HTTP/2 SETTINGS frame");
      open.set(100);
      nanos.addAndGet(Duration.ofSeconds(1).toNanos());
      try (var second = connect()) {
        handshake(second);
        awaitClose(idle);
        try (var rejected = connect()) {
          awaitClose(rejected);
        }
        client.getOutputStream().write(NO_SETTINGS.getBytes(US_ASCII));
        awaitSettingsAck(client);
      }
    }
  }

  @Test
  void closesAConnectionThatIsNotHttp2() throws IOException {
    try (var scanner = connect()) {
      scanner.getOutputStream().write('G');
      awaitClose(scanner);
    }
  }

  private Socket connect() throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort());
    socket.setSoTimeout(30_000);
    return socket;
  }

  private static void handshake(Socket socket) throws IOException {
    socket.getOutputStream().write((PREFACE + NO_SETTINGS).getBytes(US_ASCII));
    awaitSettingsAck(socket);
  }

  /** Reads HTTP/2 frames until the server acknowledges the client's SETTINGS frame. */
  private static void awaitSettingsAck(Socket socket) throws IOException {
    byte[] header;
    do {
      header = socket.getInputStream().readNBytes(9);
      assertEquals(9, header.length, "the server closed the connection");
      socket.getInputStream().skipNBytes((header[1] & 0xff) << 8 | (header[2] & 0xff));
    } while (header[3] != 4 || header[4] != 1);
  }

  private static void awaitClose(Socket socket) throws IOException {
    while (socket.getInputStream().read() >= 0) {
      // Discard whatever the server sends, because only the end of the stream matters.
    }
  }
}
