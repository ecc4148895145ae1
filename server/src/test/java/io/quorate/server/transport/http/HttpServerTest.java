package io.quorate.server.transport.http;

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
import io.quorate.server.transport.rpc.StatusMapper;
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
import org.junit.jupiter.api.Test;

class HttpServerTest {
  private final HttpClient client = HttpClient.newHttpClient();
  private final FakeNode health = new FakeNode();
  private final HttpServer edge =
      new HttpServer(
          FakeNode.config(0, FakeNode.EVERYBODY),
          new StatusMapper("n1"),
          () -> "n1 waits",
          health,
          () -> "quorate_raft_term 3\n",
          () -> {
            if (health.broken) {
              throw new IllegalStateException("a test's bug");
            }
            return NodeStatus.newBuilder()
                .setId("n1")
                .setRole("leader")
                .setTerm(1L << 40)
                .setLagMs(-1)
                .build();
          },
          FakeNode::configure,
          FakeNode::promote);

  @BeforeEach
  void start() {
    edge.start();
  }

  @AfterEach
  void stop() {
    edge.close();
    client.close();
  }

  @Test
  void livenessDependsOnTheProcessOnly() throws Exception {
    health.notReady = Optional.of("no leader is known");
    assertAnswer("/livez", 200, "{\"live\":true}");
    health.notLive = Optional.of("the division hangs");
    assertAnswer("/livez", 503, "{\"live\":false,\"reason\":\"the division hangs\"}");
  }

  @Test
  void readinessAndWritabilitySayWhyNot() throws Exception {
    assertAnswer("/readyz", 200, "{\"ready\":true}");
    assertAnswer("/writable", 200, "{\"writable\":true}");
    health.notReady = Optional.of("fetching a checkpoint");
    health.notWritable = Optional.of("no leader is \"known\"");
    assertAnswer("/readyz", 503, "{\"ready\":false,\"reason\":\"fetching a checkpoint\"}");
    assertAnswer(
        "/writable", 503, "{\"writable\":false,\"reason\":\"no leader is \\\"known\\\"\"}");
  }

  /** The JDK's server would close each connection after its answer from the 201st idle one on. */
  @Test
  void manyIdleClientsAreAllAnsweredAgain() throws Exception {
    var idle = new ArrayList<Socket>();
    var config = FakeNode.config(0, FakeNode.EVERYBODY, Duration.ofMinutes(5));
    try (var patient = FakeNode.edge(config, NodeStatus.getDefaultInstance())) {
      for (int i = 0; i < 250; i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), patient.port());
        socket.setSoTimeout(60_000);
        idle.add(socket);
        assertEquals("HTTP/1.1 200 OK", ask(socket));
      }
      for (Socket socket : idle) {
        assertEquals("HTTP/1.1 200 OK", ask(socket));
      }
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  /** The first line of the answer, which is read to its end. */
  private static String ask(Socket socket) throws IOException {
    socket.getOutputStream().write("GET /livez HTTP/1.1\r\nHost: n1\r\n\r\n".getBytes(UTF_8));
    var answer = new StringBuilder();
    while (!answer.toString().endsWith("}")) {
      int next = socket.getInputStream().read();
      if (next < 0) {
        return "closed after \"" + answer + '"';
      }
      answer.append((char) next);
    }
    return answer.toString().lines().findFirst().orElse("");
  }

  @Test
  void aHeadThatNeverEndsIsCutThoughBytesArrive() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), edge.port())) {
      assertEquals("HTTP/1.1 200 OK", ask(socket));
      socket.getOutputStream().write("GET /livez HTTP/1.1\r\nx: ".getBytes(UTF_8));
      await()
          .pollInterval(FakeNode.PATIENCE.dividedBy(20))
          .atMost(FakeNode.PATIENCE.multipliedBy(10))
          .until(
              () -> {
                try {
                  socket.getOutputStream().write('x');
                  return false;
                } catch (IOException closed) {
                  return true;
                }
              });
    }
  }

  @Test
  void metricsArePrometheusText() throws Exception {
    HttpResponse<String> answer = get("/metrics");
    assertEquals("quorate_raft_term 3\n", answer.body());
    assertEquals("text/plain; version=0.0.4; charset=utf-8", contentType(answer));
  }

  @Test
  void statusHasEveryFieldAndNumbersAsNumbers() throws Exception {
    JsonNode status = new ObjectMapper().readTree(get("/status").body());
    assertEquals("n1", status.get("id").asText());
    assertTrue(status.get("term").isNumber());
    assertEquals(1L << 40, status.get("term").asLong());
    assertEquals(-1, status.get("lag_ms").asLong());
    assertNull(status.get("lag_entries"), "not known is not zero");
    assertEquals(
        NodeStatus.getDescriptor().getFields().stream()
            // The others are absent while not known.
            .filter(field -> !field.hasPresence() || field.getName().equals("lag_ms"))
            .count(),
        status.size());
  }

  @Test
  void theIndexNamesTheEndpoints() throws Exception {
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
  void probesMayLeaveOutTheBodyAndAddASlash() throws Exception {
    health.notReady = Optional.of("no leader is known");
    HttpResponse<String> answer =
        client.send(
            HttpRequest.newBuilder(uri("/readyz/")).method("HEAD", BodyPublishers.noBody()).build(),
            BodyHandlers.ofString());
    assertEquals(503, answer.statusCode());
    assertEquals("", answer.body());
  }

  @Test
  void aBugIsAnErrorAndTheServerLives() throws Exception {
    health.broken = true;
    HttpResponse<String> answer = get("/status");
    assertEquals(500, answer.statusCode());
    assertTrue(
        new ObjectMapper().readTree(answer.body()).get("error").asText().contains("a test's bug"),
        answer.body());
    assertEquals(200, get("/livez").statusCode());
  }

  /** As native code does that waits for a disk. */
  @Test
  void probesDoNotWaitForVirtualThreadsThatKeepTheirProcessors() throws Exception {
    int processors = Runtime.getRuntime().availableProcessors();
    var busy = new CountDownLatch(processors);
    var done = new AtomicBoolean();
    try {
      for (int i = 0; i < processors; i++) {
        Thread.startVirtualThread(
            () -> {
              busy.countDown();
              while (!done.get()) {
                Thread.onSpinWait();
              }
            });
      }
      busy.await();
      var answer =
          client.sendAsync(HttpRequest.newBuilder(uri("/livez")).build(), BodyHandlers.ofString());
      assertEquals(200, answer.get(30, TimeUnit.SECONDS).statusCode());
    } finally {
      done.set(true);
    }
  }

  @Test
  void aTakenPortIsToldWithItsAddress() {
    HttpServer second =
        new HttpServer(
            FakeNode.config(edge.port(), FakeNode.EVERYBODY),
            new StatusMapper("n2"),
            () -> "n2 waits",
            health,
            () -> "",
            NodeStatus::getDefaultInstance,
            FakeNode::configure,
            FakeNode::promote);
    String message =
        String.valueOf(assertThrows(StartupException.class, second::start).getMessage());
    assertTrue(
        message.startsWith(
            "cannot listen for HTTP on 127.0.0.1:" + edge.port() + ": another process has it"),
        message);
    second.close();
  }

  private void assertAnswer(String path, int status, String body) throws Exception {
    HttpResponse<String> answer = get(path);
    assertEquals(body, answer.body());
    assertEquals(status, answer.statusCode());
    assertEquals("application/json", contentType(answer));
  }

  private static String contentType(HttpResponse<String> answer) {
    return answer.headers().firstValue("Content-Type").orElse("");
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return client.send(HttpRequest.newBuilder(uri(path)).build(), BodyHandlers.ofString());
  }

  private URI uri(String path) {
    return URI.create("http://127.0.0.1:" + edge.port() + path);
  }
}
