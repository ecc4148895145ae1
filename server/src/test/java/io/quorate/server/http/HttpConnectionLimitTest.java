package io.quorate.server.http;

import static io.quorate.server.http.FakeNode.MAX_CONNECTIONS;
import static io.quorate.server.http.RawHttpClient.put;
import static io.quorate.server.http.RawHttpClient.putHeaders;
import static io.quorate.server.http.RawHttpClient.send;
import static io.quorate.server.http.RawHttpClient.status;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.http.route.HttpConnectionLimit;
import io.quorate.server.http.route.HttpConnectionLimit.LongRequest;
import java.io.IOException;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class HttpConnectionLimitTest {
  private static final String PROBE = "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n";
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(5);

  private final FakeKeys keys = new FakeKeys();

  private HttpServer startServer(Duration clientTimeout) {
    HttpServer server =
        FakeNode.startServer(
            FakeNode.config(0, FakeNode.LOCAL_ACCESS, clientTimeout),
            NodeStatus.getDefaultInstance());
    server.serve(new KvApi(keys, keys, (_, _) -> new CompletableFuture<>()));
    return server;
  }

  @Test
  void closesOnlyIdleAndStalledConnectionsAtTheLimit() throws IOException {
    var commit = new CompletableFuture<Void>();
    keys.pending = commit;
    try (var server = startServer(LONG_TIMEOUT);
        var client = new RawHttpClient(server.port())) {
      List<Socket> writers = new ArrayList<>();
      while (writers.size() < MAX_CONNECTIONS - 2) {
        writers.add(client.connect(put("k", "v")));
      }
      await().atMost(Duration.ofMinutes(1)).until(() -> keys.writes.size() == writers.size());
      Socket idle = client.connect(PROBE);
      assertEquals(200, status(idle));
      Socket stalled = client.connect(putHeaders("stalled", 100) + "\r\n{");
      Socket probe = client.connect(PROBE);

      assertEquals(-1, status(idle));
      sendPutUntilReset(idle);
      var _ = stalled.getInputStream().readAllBytes();
      assertEquals(200, status(probe));
      commit.complete(null);
      for (Socket writer : writers) {
        assertEquals(200, status(writer));
      }
      assertEquals(writers.size(), keys.writes.size());
    }
  }

  @Test
  void completesAResponseThatIsBeingWrittenAtTheLimit() throws IOException {
    // The response must be larger than the socket buffers.
    int valueBytes = 16 << 20;
    keys.values.put(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("v".repeat(valueBytes)));
    try (var server = startServer(LONG_TIMEOUT);
        var client = new RawHttpClient(server.port())) {
      Socket reader =
          client.connect("GET /v1/keys/k HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
      await().until(() -> reader.getInputStream().available() > 0);
      for (int i = 2; i < MAX_CONNECTIONS; i++) {
        client.connect("");
      }
      Socket idle = client.connect("");
      // Keep the server at its limit until the newest idle connection has been closed.
      for (int i = 1; i < MAX_CONNECTIONS; i++) {
        client.connect("");
      }
      assertEquals(-1, status(idle));

      assertTrue(reader.getInputStream().readAllBytes().length > valueBytes);
    }
  }

  @Test
  void closesABusyConnectionAfterItsResponseAtTheLimit() throws IOException {
    keys.pending = new CompletableFuture<>();
    try (var server = startServer(LONG_TIMEOUT);
        var client = new RawHttpClient(server.port())) {
      for (int i = 1; i < MAX_CONNECTIONS; i++) {
        client.connect(put("k", "v"));
      }
      // The pipelined put would keep this connection busy, like all the others.
      Socket last = client.connect(PROBE + put("k", "v"));
      Socket probe = client.connect(PROBE);

      assertEquals(200, status(last));
      assertEquals(200, status(probe));
    }
  }

  @Test
  void doesNotApplyAWriteThatArrivesAfterTheIdleTimeout() throws IOException {
    try (var server = startServer(Duration.ofSeconds(1));
        var client = new RawHttpClient(server.port())) {
      Socket idle = client.connect(PROBE);
      assertEquals(200, status(idle));
      assertEquals(-1, status(idle));
      sendPutUntilReset(idle);
      assertEquals(List.of(), keys.writes);
    }
  }

  @Test
  void watchesLeaveFileDescriptorsForLockWaits() throws IOException {
    try (var connector = new ServerConnector(new Server());
        var channel = SocketChannel.open()) {
      var limit = new HttpConnectionLimit(NetworkSettings.DEFAULT_CONNECTIONS, 8, connector);
      for (var kind : List.of(LongRequest.WATCH, LongRequest.WATCH, LongRequest.LOCK_WAIT)) {
        limit.beginExemption(channel, kind);
      }
      for (var kind : LongRequest.values()) {
        assertThrows(LimitExceededException.class, () -> limit.beginExemption(channel, kind));
      }
    }
  }

  /** Acts like a client that has not noticed yet that the server is closing its connection. */
  private static void sendPutUntilReset(Socket socket) {
    await()
        .untilAsserted(() -> assertThrows(IOException.class, () -> send(socket, put("late", "v"))));
  }
}
