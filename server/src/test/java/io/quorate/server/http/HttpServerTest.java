package io.quorate.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.StartupException;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class HttpServerTest {
  private final HttpClient client = HttpClient.newHttpClient();
  private final FakeNode health = new FakeNode();
  private final HttpServer server =
      new HttpServer(
          FakeNode.config(0, FakeNode.LOCAL_ACCESS), new GrpcErrorMapper("n1"), health, health);

  @BeforeEach
  void start() {
    health.notServing = "n1 is starting";
    health.status =
        NodeStatus.newBuilder()
            .setId("n1")
            .setRole("leader")
            .setTerm(1L << 40)
            .setLagMs(-1)
            .build();
    server.start();
  }

  @AfterEach
  void stop() {
    server.close();
    client.close();
  }

  @Test
  void warmsUpWithoutARunningGroup() {
    server.warmUp(() -> false);
  }

  @Test
  void livenessDependsOnTheProcessOnly() throws Exception {
    health.notReady = Optional.of("no leader is known");
    assertResponse("/livez", 200, "{\"live\":true}");
    health.notLive = Optional.of("the division hangs");
    assertResponse("/livez", 503, "{\"live\":false,\"reason\":\"the division hangs\"}");
  }

  @Test
  void failingProbesReportTheReason() throws Exception {
    assertResponse("/readyz", 200, "{\"ready\":true}");
    assertResponse("/writable", 200, "{\"writable\":true}");
    health.notReady = Optional.of("fetching a snapshot");
    health.notWritable = Optional.of("no leader is \"known\"");
    assertResponse("/readyz", 503, "{\"ready\":false,\"reason\":\"fetching a snapshot\"}");
    assertResponse(
        "/writable", 503, "{\"writable\":false,\"reason\":\"no leader is \\\"known\\\"\"}");
  }

  /**
   * Idle connections must stay open even if there are many of them. The JDK's built-in HTTP server
   * would fail this test, because it stops keeping connections alive once 200 are idle.
   */
  @Test
  void keepsManyIdleConnectionsOpen() throws Exception {
    var idle = new ArrayList<Socket>();
    var config = FakeNode.config(0, FakeNode.LOCAL_ACCESS, Duration.ofMinutes(5));
    try (var longTimeoutServer = FakeNode.startServer(config, NodeStatus.getDefaultInstance())) {
      for (int i = 0; i < 250; i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), longTimeoutServer.port());
        socket.setSoTimeout(60_000);
        idle.add(socket);
        assertEquals("HTTP/1.1 200 OK", probe(socket));
      }
      for (Socket socket : idle) {
        assertEquals("HTTP/1.1 200 OK", probe(socket));
      }
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  /** Sends a liveness probe, reads the complete response and returns its status line. */
  private static String probe(Socket socket) throws IOException {
    socket.getOutputStream().write("GET /livez HTTP/1.1\r\nHost: n1\r\n\r\n".getBytes(UTF_8));
    var response = new StringBuilder();
    while (!response.toString().endsWith("}")) {
      int next = socket.getInputStream().read();
      if (next < 0) {
        return "closed after \"" + response + '"';
      }
      response.append((char) next);
    }
    return response.toString().lines().findFirst().orElse("");
  }

  @Test
  @Tag("integration") // slow
  void closesAConnectionThatTricklesHeaders() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      assertEquals("HTTP/1.1 200 OK", probe(socket));
      socket.getOutputStream().write("GET /livez HTTP/1.1\r\nx: ".getBytes(UTF_8));
      await()
          .pollInterval(FakeNode.CLIENT_TIMEOUT.dividedBy(20))
          .atMost(FakeNode.CLIENT_TIMEOUT.multipliedBy(10))
          .until(() -> {
            try {
              socket.getOutputStream().write('x');
              return false;
            } catch (IOException e) {
              return true;
            }
          });
    }
  }

  @Test
  void metricsArePrometheusText() throws Exception {
    HttpResponse<String> response = get("/metrics");
    assertEquals("quorate_raft_term 3\n", response.body());
    assertEquals("text/plain; version=0.0.4; charset=utf-8", contentType(response));
  }

  @Test
  void statusHasEveryFieldAndNumbersAsNumbers() throws Exception {
    JsonNode status = new ObjectMapper().readTree(get("/status").body());
    assertEquals("n1", status.get("id").asText());
    assertTrue(status.get("term").isNumber());
    assertEquals(1L << 40, status.get("term").asLong());
    assertEquals(-1, status.get("lag_ms").asLong());
    assertNull(status.get("lag_entries"), "an unknown value must be absent, not zero");
    assertEquals(
        NodeStatus.getDescriptor().getFields().stream()
            // Skip optional fields other than lag_ms, because the response omits them while their
            // values are unknown.
            .filter(field -> !field.hasPresence() || field.getName().equals("lag_ms"))
            .count(),
        status.size());
  }

  @Test
  void theIndexListsTheEndpoints() throws Exception {
    JsonNode index = new ObjectMapper().readTree(get("/").body());
    for (String page : List.of("/metrics", "/livez", "/readyz", "/writable", "/status")) {
      assertTrue(index.get("endpoints").has(page), page);
      assertEquals(200, get(page).statusCode(), page);
    }
  }

  @Test
  void errorsAreJson() throws Exception {
    HttpResponse<String> missing = get("/nothing");
    assertEquals(404, missing.statusCode());
    assertTrue(new ObjectMapper().readTree(missing.body()).has("error"), missing.body());
    assertEquals("application/json", contentType(missing));

    HttpResponse<String> wrongMethod =
        client.send(
            HttpRequest.newBuilder(uri("/readyz")).POST(BodyPublishers.noBody()).build(),
            BodyHandlers.ofString());
    assertEquals(405, wrongMethod.statusCode());
    assertEquals("GET, HEAD", wrongMethod.headers().firstValue("Allow").orElse(""));
    assertTrue(new ObjectMapper().readTree(wrongMethod.body()).has("error"), wrongMethod.body());
  }

  @Test
  void probesAnswerOptionsLikeGet() throws Exception {
    var options =
        HttpRequest.newBuilder(uri("/health")).method("OPTIONS", BodyPublishers.noBody()).build();
    assertEquals(
        "{\"status\":\"healthy\",\"health\":\"true\"}",
        client.send(options, BodyHandlers.ofString()).body());
    health.notReady = Optional.of("no leader is known");
    assertEquals(503, client.send(options, BodyHandlers.ofString()).statusCode());
  }

  @Test
  void probesAcceptHeadAndATrailingSlash() throws Exception {
    health.notReady = Optional.of("no leader is known");
    HttpResponse<String> response =
        client.send(
            HttpRequest.newBuilder(uri("/readyz/")).method("HEAD", BodyPublishers.noBody()).build(),
            BodyHandlers.ofString());
    assertEquals(503, response.statusCode());
    assertEquals("", response.body());
  }

  @Test
  void anUnexpectedExceptionReturns500AndTheServerKeepsRunning() throws Exception {
    health.broken = true;
    HttpResponse<String> response = get("/status");
    assertEquals(500, response.statusCode());
    assertTrue(
        new ObjectMapper().readTree(response.body()).get("error").asText().contains("a test's bug"),
        response.body());
    assertEquals(200, get("/livez").statusCode());
  }

  /**
   * Health probes must succeed even if no virtual thread can run. The test occupies all carrier
   * threads with busy loops, which simulates native code that is blocked on a slow disk.
   */
  @Test
  void servesProbesWhileVirtualThreadsOccupyAllCarriers() throws Exception {
    int processors = Runtime.getRuntime().availableProcessors();
    var busy = new CountDownLatch(processors);
    var done = new AtomicBoolean();
    try {
      for (int i = 0; i < processors; i++) {
        Thread.startVirtualThread(() -> {
          busy.countDown();
          while (!done.get()) {
            Thread.onSpinWait();
          }
        });
      }
      busy.await();
      var response =
          client.sendAsync(HttpRequest.newBuilder(uri("/livez")).build(), BodyHandlers.ofString());
      assertEquals(200, response.get(30, TimeUnit.SECONDS).statusCode());
    } finally {
      done.set(true);
    }
  }

  @Test
  void reportsTheAddressOfAPortInUse() {
    HttpServer second =
        new HttpServer(
            FakeNode.config(server.port(), FakeNode.LOCAL_ACCESS),
            new GrpcErrorMapper("n2"),
            health,
            health);
    String message =
        String.valueOf(assertThrows(StartupException.class, second::start).getMessage());
    assertTrue(
        message.startsWith(
            "cannot listen for HTTP on 127.0.0.1:"
                + server.port()
                + ": another process is using the port"),
        message);
    second.close();
  }

  private void assertResponse(String path, int status, String body) throws Exception {
    HttpResponse<String> response = get(path);
    assertEquals(body, response.body());
    assertEquals(status, response.statusCode());
    assertEquals("application/json", contentType(response));
  }

  private static String contentType(HttpResponse<String> response) {
    return response.headers().firstValue("Content-Type").orElse("");
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return client.send(HttpRequest.newBuilder(uri(path)).build(), BodyHandlers.ofString());
  }

  private URI uri(String path) {
    return URI.create("http://127.0.0.1:" + server.port() + path);
  }
}
