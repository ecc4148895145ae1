package io.quorate.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.WriteReply;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which threads run the routes. */
@Timeout(60)
class HttpThreadsTest {
  private static final String PUT = "PUT /v1/keys/k";
  private static final String VALUE = "{\"value\":\"v\"}";
  private static final String TRANSACTION =
      "{\"then\":[{\"put\":{\"key\":\"k\",\"value\":\"v\"}}]}";

  private final FakeKeys keys = new FakeKeys();
  private final List<Socket> sockets = new ArrayList<>();
  private final Set<Executor> replyExecutors = ConcurrentHashMap.newKeySet();
  private final HttpServer server =
      FakeNode.startServer(
          FakeNode.config(0, FakeNode.LOCAL_ACCESS, Duration.ofMinutes(1)),
          NodeStatus.getDefaultInstance());
  private volatile boolean wroteOnSelector;

  @BeforeEach
  void serve() {
    server.serve(new KvApi(this::writeAll, keys, (_, _) -> new CompletableFuture<>()));
  }

  @AfterEach
  void stop() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    server.close();
  }

  private List<CompletableFuture<WriteReply>> writeAll(
      List<WriteRequest> writes, RequestContext context, Executor replyExecutor) {
    wroteOnSelector =
        StackWalker.getInstance()
            .walk(frames ->
                frames.anyMatch(frame ->
                    frame.getClassName().endsWith("ManagedSelector")
                        || frame.getClassName().endsWith("AdaptiveExecutionStrategy")));
    replyExecutors.add(replyExecutor);
    return keys.writeAll(writes, context, replyExecutor);
  }

  @Test
  void pendingWritesHoldNoThreadAndShareAReplyExecutor() throws IOException {
    var commit = new CompletableFuture<Void>();
    keys.pending = commit;
    for (int i = 0; i < 50; i++) {
      Socket socket = connect();
      send(socket, head(PUT, VALUE, "") + VALUE);
    }
    await().until(() -> keys.writes.size() == 50);
    await()
        .until(() ->
            Thread.getAllStackTraces().values().stream().noneMatch(HttpThreadsTest::isInExchange));
    // The proposer completes the writes of an entry in one task for each distinct executor.
    assertEquals(1, replyExecutors.size());

    commit.complete(null);
    for (Socket socket : sockets) {
      assertEquals(200, status(socket));
    }
  }

  @Test
  void aBurstOfNewConnectionsIsReadOnFewThreads() throws IOException {
    var active = new AtomicInteger();
    var peak = new AtomicInteger();
    server.serve(
        new KvApi(
            (writes, context, executor) -> {
              peak.accumulateAndGet(active.incrementAndGet(), Math::max);
              // Simulates code that has not been compiled yet.
              new CompletableFuture<Boolean>()
                  .completeOnTimeout(true, 20, TimeUnit.MILLISECONDS)
                  .join();
              active.decrementAndGet();
              return keys.writeAll(writes, context, executor);
            },
            keys,
            (_, _) -> new CompletableFuture<>()));
    for (int i = 0; i < 50; i++) {
      send(connect(), head(PUT, VALUE, "") + VALUE);
    }
    for (Socket socket : sockets) {
      assertEquals(200, status(socket));
    }
    assertTrue(peak.get() <= 2 * JettyListener.SELECTORS, peak + " threads");
  }

  private static boolean isInExchange(StackTraceElement[] stack) {
    return List.of(stack).stream()
        .anyMatch(frame -> frame.getClassName().equals(HttpRequestExchange.class.getName()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlySmallKeyRequestsRunOnTheSelector(boolean lateBody) throws IOException {
    String large =
        "{\"value\":\"" + "v".repeat(HttpRequestExchange.MAX_NON_BLOCKING_BODY_BYTES) + "\"}";
    Socket socket = connect();
    // Jetty reads a request in its pool if the connection is new, or if the request arrives before
    // the previous one has been cleaned up.
    await().pollInSameThread().until(() -> runsOnSelector(socket, PUT, VALUE, lateBody));
    for (int i = 0; i < 10; i++) {
      assertFalse(runsOnSelector(socket, PUT, large, lateBody));
      assertFalse(runsOnSelector(socket, "POST /v1/transactions", TRANSACTION, lateBody));
    }
  }

  private boolean runsOnSelector(Socket socket, String target, String body, boolean lateBody)
      throws IOException {
    if (lateBody) {
      send(socket, head(target, body, "Expect: 100-continue\r\n"));
      assertEquals(100, status(socket));
      send(socket, body);
    } else {
      send(socket, head(target, body, "") + body);
    }
    assertEquals(200, status(socket));
    return wroteOnSelector;
  }

  private Socket connect() throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    sockets.add(socket);
    socket.setSoTimeout(30_000);
    socket.setTcpNoDelay(true);
    return socket;
  }

  private static String head(String target, String body, String headers) {
    return "%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n%s\r\n"
        .formatted(target, body.length(), headers);
  }

  private static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(UTF_8));
  }

  /** Reads a complete response, and returns its status code. */
  private static int status(Socket socket) throws IOException {
    var response = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    int status = Integer.parseInt(response.readLine().substring(9, 12));
    long length = 0;
    for (String header = response.readLine(); !header.isEmpty(); header = response.readLine()) {
      if (header.startsWith("Content-Length: ")) {
        length = Long.parseLong(header.substring("Content-Length: ".length()));
      }
    }
    assertEquals(length, response.skip(length));
    return status;
  }
}
