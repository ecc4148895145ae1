package io.quorate.server.transport.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.server.storage.disk.OpenFiles;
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
              new ConnectionLimiter(new OpenFiles(() -> 100, open::get, nanos::get)))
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
  void withoutRoomTheSilentOneGivesWayAndThoseThatSpeakStay() throws IOException {
    try (var client = connect();
        var silent = connect()) {
      speak(client);
      assertNotEquals(-1, silent.getInputStream().read(), "the settings of HTTP/2");
      open.set(100);
      nanos.addAndGet(Duration.ofSeconds(1).toNanos());
      try (var second = connect()) {
        speak(second);
        awaitEnd(silent);
        try (var refused = connect()) {
          awaitEnd(refused);
        }
        client.getOutputStream().write(NO_SETTINGS.getBytes(US_ASCII));
        awaitSettingsRead(client);
      }
    }
  }

  @Test
  void whoeverSaysAnythingElseThanHttp2IsClosed() throws IOException {
    try (var scanner = connect()) {
      scanner.getOutputStream().write('G');
      awaitEnd(scanner);
    }
  }

  private Socket connect() throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort());
    socket.setSoTimeout(30_000);
    return socket;
  }

  private static void speak(Socket socket) throws IOException {
    socket.getOutputStream().write((PREFACE + NO_SETTINGS).getBytes(US_ASCII));
    awaitSettingsRead(socket);
  }

  /** Reads frames until the server says that it has read the client's settings. */
  private static void awaitSettingsRead(Socket socket) throws IOException {
    byte[] head;
    do {
      head = socket.getInputStream().readNBytes(9);
      assertEquals(9, head.length, "it was closed");
      socket.getInputStream().skipNBytes((head[1] & 0xff) << 8 | (head[2] & 0xff));
    } while (head[3] != 4 || head[4] != 1);
  }

  private static void awaitEnd(Socket socket) throws IOException {
    while (socket.getInputStream().read() >= 0) {
      // What was sent before.
    }
  }
}
