package io.quorate.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.KvRequestExecutor;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KeyRoutesTest {
  private final HttpClient client = HttpClient.newHttpClient();
  private final FakeKeys keys = new FakeKeys();
  private HttpServer server = start(FakeNode.LOCAL_ACCESS);

  private HttpServer start(HttpGuard access) {
    HttpServer started = FakeNode.startServer(access, NodeStatus.getDefaultInstance());
    started.serve(new KvApi(keys, keys, (_, _) -> new CompletableFuture<>()));
    return started;
  }

  private void restart(HttpGuard access) {
    server.close();
    server = start(access);
  }

  @AfterEach
  void stop() {
    server.close();
    client.close();
  }

  @Test
  void theGuideExamplesSetGetAndDeleteAKey() throws Exception {
    assertEquals(
        json("{'success':true,'key':'user:1','version':1,'acknowledged_by':['n1','n2']}"),
        post("{\"key\":\"user:1\",\"value\":\"John Doe\"}", 200));
    assertEquals(
        json("{'found':true,'key':'user:1','value':'John Doe','version':1,'node':'n1'}"),
        send(request("/kv/get/user:1"), 200));
    assertEquals(
        json("{'deleted':true,'key':'user:1'}"), send(request("/kv/del/user:1").DELETE(), 200));
    assertEquals("NOT_FOUND", send(request("/kv/get/user:1"), 404).get("code").asText());
  }

  @Test
  void anUnknownOutcomeIsRetriedOnlyWithAnIdempotencyKey() throws Exception {
    keys.nextFailures.add(RequestException.leadershipLost("lost"));
    assertEquals("UNKNOWN", send(request("/v1/keys/k").DELETE(), 504).get("outcome").asText());

    HttpRequest.Builder keyed = request("/v1/keys/k").header("Idempotency-Key", "1").DELETE();
    keys.nextFailures.add(RequestException.leadershipLost("lost"));
    send(keyed, 200);
    assertEquals(keys.writes.get(1), keys.writes.get(2));

    // The rejection of a retry says nothing about the first attempt.
    keys.nextFailures.add(RequestException.leadershipLost("lost"));
    keys.nextFailures.add(RequestException.overloaded(1, "busy"));
    assertEquals("UNKNOWN", send(keyed, 504).get("outcome").asText());
  }

  @Test
  void aKeyMayBeAnyText() throws Exception {
    for (Map.Entry<String, String> entry :
        Map.of(
                "a/b//c/", "a/b//c/",
                "a%2Fb", "a/b",
                "..%2f%2E.", "../..",
                "1+1%20%25;x=1", "1+1 %;x=1",
                "%C3%A9", "é")
            .entrySet()) {
      keys.values.put(ByteString.copyFromUtf8(entry.getValue()), ByteString.copyFromUtf8("v"));
      assertEquals(
          entry.getValue(), send(request("/kv/get/" + entry.getKey()), 200).get("key").asText());
    }
    String longest = "é".repeat(2048);
    keys.values.put(ByteString.copyFromUtf8(longest), ByteString.copyFromUtf8("v"));
    send(request("/kv/get/" + "%C3%A9".repeat(2048)), 200);
    assertTrue(error(request("/kv/get/%FF"), 400).contains("UTF-8"));
  }

  @Test
  void binaryValuesUseBase64() throws Exception {
    post("{\"key\":\"k\",\"value\":\"AP8=\",\"encoding\":\"base64\"}", 200);
    JsonNode reply = send(request("/kv/get/k"), 200);
    assertEquals("AP8=", reply.get("value").asText());
    assertEquals("base64", reply.get("encoding").asText());
  }

  @Test
  void passesRequestOptionsThrough() throws Exception {
    post("{\"key\":\"k\",\"value\":\"v\",\"concern\":\"2:applied\",\"ttl\":60}", 200);
    assertEquals(1, keys.writes.size());
    WriteRequest put = keys.writes.getLast();
    assertEquals(60_000, put.getOperation().getPut().getTtlMs());
    assertEquals(
        Concern.newBuilder().setKind(Concern.Kind.MEMBERS).setMembers(2).setApplied(true).build(),
        put.getConcern());
    send(request("/kv/get/k?consistency=eventual"), 200);
    assertEquals(Consistency.EVENTUAL, keys.reads.getLast().getOptions().getConsistency());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{\"key\":\"k\"}                          | \"value\" is missing",
        "{\"key\":\"k\",\"valu\":\"v\"}           | unknown field \"valu\"",
        "{\"key\":\"k\",\"value\":5}              | \"value\" must be a string",
        "{\"key\":\"k\",\"value\":{}}             | \"value\" must be a string",
        "{\"key\":\"k\",\"value\":null}           | \"value\" is missing",
        "{\"key\":\"k\",\"value\":\"v\",\"ttl\":\"1\"} | \"ttl\" must be an integer",
        "{\"key\":\"k\",\"value\":\"v\",\"ttl\":1.5}   | \"ttl\" must be an integer",
        "{\"key\":\"k\",\"value\":\"v\",\"ttl\":0}     | ttl must be from 1 to",
        "{\"key\":\"k\",\"value\":\"v\",\"concern\":\"some\"} | \"concern\" must be default",
        "{\"key\":\"k\",\"value\":\"v\",\"ttl\":9,\"concern\":\"some\"} | \"concern\" must be"
            + " default",
        "{\"key\":\"k\",\"value\":\"v\",\"encoding\":\"hex\"} | \"encoding\" must be one of base64",
        "{\"key\":\"k\",\"value\":\"*\",\"encoding\":\"base64\"} | must be base64",
        "{\"key\":\"k\",\"value\":\"\\ud800\"}    | Unicode",
        "{\"key\":\"k\",\"key\":\"k\",\"value\":\"v\"} | Duplicate",
        "{\"key\":\"k\",\"value\":\"v\"} x        | JSON",
        "[]                                       | the body must be a JSON object",
        "null                                     | the body must be a JSON object",
        "{\"key\":                                | the body must be a JSON object",
        "``                                       | \"key\" is missing",
      })
  void rejectsAnInvalidBodyWithASpecificMessage(String body, String expected) throws Exception {
    String error = post(body, 400).get("error").asText();
    assertTrue(error.contains(expected), error);
    assertEquals(List.of(), keys.writes);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"key\":\"k\"",
        "{\"key\":\"k\"]",
        "{\"key\":\"k",
        "{\"ttl\":NaN}",
        "{\"ttl\":+1}",
        "{/**/}",
        "{key}",
        "}"
      })
  void reportsThePositionOfASyntaxErrorWithoutParserInternals(String body) throws Exception {
    String error = post(body, 400).get("error").asText();
    assertFalse(error.matches(".*(Source|Feature|`|VALUE_|code \\d).*"), error);
    assertTrue(error.matches(".* \\(line 1, column \\d+\\)"), error);
  }

  @Test
  void rejectsNonJsonAndOversizedBodies() throws Exception {
    String error = error(request("/kv/set").POST(BodyPublishers.ofString("key=k")), 415);
    assertTrue(error.contains("application/json"), error);
    String large = "{\"key\":\"k\",\"value\":\"" + "v".repeat(10 << 20) + "\"}";
    assertEquals("TOO_LARGE", post(large, 413).get("code").asText());
    // The size limit must also apply to a chunked body, which has no Content-Length header.
    HttpRequest.Builder chunked =
        request("/kv/set")
            .header("Content-Type", "application/json")
            .POST(
                BodyPublishers.concat(
                    BodyPublishers.ofString(large),
                    BodyPublishers.fromPublisher(BodyPublishers.ofString("x"))));
    assertEquals("TOO_LARGE", send(chunked, 413).get("code").asText());
    assertEquals(List.of(), keys.writes);
  }

  /**
   * An HTTP status code must not imply that a write had no effect unless the server is certain that
   * the write was not applied.
   */
  @Test
  void errorsReportTheOutcomeOfTheWrite() throws Exception {
    keys.failure = RequestException.leadershipLost("the leader changed");
    assertFailure(504, "LEADERSHIP_LOST", "UNKNOWN");
    keys.failure = RequestException.timeout(Outcome.UNKNOWN, "no majority answered");
    assertFailure(504, "TIMEOUT", "UNKNOWN");
    keys.failure = RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, "lost");
    assertFailure(504, "UNAVAILABLE", "UNKNOWN");
    keys.failure = RequestException.of(ErrorCode.CONCERN_NOT_MET, Outcome.APPLIED, "one of two");
    assertFailure(504, "CONCERN_NOT_MET", "APPLIED");
    for (ErrorCode code : List.of(ErrorCode.PERMISSION_DENIED, ErrorCode.DISK_FULL)) {
      keys.failure = RequestException.of(code, Outcome.UNKNOWN, "a later step was rejected");
      assertFailure(504, code.name(), "UNKNOWN");
    }
    keys.failure = RequestException.overloaded(20, "the queue is full");
    assertFailure(503, "OVERLOADED", "NOT_APPLIED");
    server.suspend();
    assertEquals("n1 is waiting for its peers", assertFailure(503, "UNAVAILABLE", "NOT_APPLIED"));
  }

  private String assertFailure(int status, String code, String outcome) throws Exception {
    JsonNode failure = post("{\"key\":\"k\",\"value\":\"v\"}", status);
    assertEquals(code, failure.get("code").asText());
    assertEquals(outcome, failure.get("outcome").asText());
    assertEquals("n1", failure.get("node").asText());
    return failure.get("error").asText();
  }

  @Test
  void rejectsRemoteChangesWithoutCredentialsUnlessInsecure() throws Exception {
    restart(new HttpGuard(false, false, List.of("n1.test")));
    assertTrue(error(request("/kv/del/k").DELETE(), 403).contains("insecure: true"));
    restart(new HttpGuard(false, true, List.of("n1.test")));
    send(request("/kv/del/k").DELETE(), 200);
  }

  @Test
  void rejectsCrossOriginChanges() throws Exception {
    String own = "http://127.0.0.1:" + server.port();
    for (Map.Entry<String, String> header :
        Map.of("Origin", "http://evil.test", "Sec-Fetch-Site", "cross-site").entrySet()) {
      error(request("/kv/del/k").header(header.getKey(), header.getValue()).DELETE(), 403);
    }
    error(request("/kv/del/k").header("Origin", "null").DELETE(), 403);
    assertEquals(List.of(), keys.writes);
    send(request("/kv/del/k").header("Origin", own).DELETE(), 200);
    HttpResponse<String> preflight =
        send(
            request("/kv/del/k")
                .header("Origin", "http://evil.test")
                .method("OPTIONS", BodyPublishers.noBody()));
    assertEquals(405, preflight.statusCode());
    assertTrue(preflight.headers().firstValue("Access-Control-Allow-Origin").isEmpty());
  }

  /**
   * Guards against DNS rebinding: an attacker can point a domain at this machine and then send
   * requests from a page on that domain.
   */
  @Test
  void aLocalPortAcceptsOnlyItsOwnHostNames() throws Exception {
    keys.values.put(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("v"));
    for (String host :
        List.of("localhost", "LOCALHOST:7402", "n1.test", "127.0.0.1", "[::1]:7402")) {
      assertEquals("200", get("/kv/get/k", host), host);
    }
    assertEquals("403", get("/kv/get/k", "evil.test"));
    assertEquals("200", get("/livez", "any.name"));
  }

  @Test
  void pagesFromAnAllowedHostMayModifyState() throws Exception {
    restart(new HttpGuard(false, true, List.of("n1.test", "db.example")));
    String page = "%s\r\nOrigin: https://%<s\r\nSec-Fetch-Site: same-origin";
    assertEquals("200", statusOf("DELETE /kv/del/k", page.formatted("db.example")));
    assertEquals("403", statusOf("DELETE /kv/del/k", page.formatted("other.example")));

    // A proxy has dropped the port from Host, or replaced the header.
    String proxied = "%s\r\nOrigin: https://%s:8443\r\nSec-Fetch-Site: same-origin";
    assertEquals(
        "200", statusOf("DELETE /kv/del/k", proxied.formatted("db.example", "db.example")));
    assertEquals(
        "403", statusOf("DELETE /kv/del/k", proxied.formatted("n1.test", "other.example")));
    assertEquals(
        "403", statusOf("DELETE /kv/del/k", "db.example\r\nOrigin: http://db.example:8080"));
  }

  @Test
  void acceptsANumberAsTheWriteConcern() throws Exception {
    post("{\"key\":\"k\",\"value\":\"v\",\"concern\":2}", 200);
    assertEquals(2, keys.writes.getFirst().getConcern().getMembers());
  }

  private String get(String path, String host) throws Exception {
    return statusOf("GET " + path, host);
  }

  private String statusOf(String request, String host) throws Exception {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket
          .getOutputStream()
          .write(
              (request + " HTTP/1.1\r\nConnection: close\r\nHost: " + host + "\r\n\r\n")
                  .getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8)
          .substring("HTTP/1.1 ".length(), "HTTP/1.1 200".length());
    }
  }

  @Test
  void anIncompleteBodyTimesOut() throws Exception {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket
          .getOutputStream()
          .write(
              "POST /kv/set HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n{"
                  .getBytes(UTF_8));
      String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
      assertTrue(response.startsWith("HTTP/1.1 408 "), response);
    }
  }

  /**
   * The idle timeout closes unused connections, but not one whose client is waiting for a response.
   */
  @Test
  void aSlowRequestOutlastsTheIdleTimeout() throws Exception {
    keys.pending = new CompletableFuture<>();
    var response = client.sendAsync(request("/kv/del/k").DELETE().build(), BodyHandlers.ofString());
    await().until(() -> !keys.writes.isEmpty());
    try (var idle = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      assertEquals(-1, idle.getInputStream().read());
    }
    assertTrue(!response.isDone());
    keys.pending.complete(null);
    assertEquals(200, response.get().statusCode());
  }

  @Test
  void drainWaitsForInFlightRequests() throws Exception {
    keys.pending = new CompletableFuture<>();
    var response = client.sendAsync(request("/kv/del/k").DELETE().build(), BodyHandlers.ofString());
    await().until(() -> !keys.writes.isEmpty());
    var drained =
        CompletableFuture.runAsync(() -> {
          try {
            server.drain(Duration.ofMinutes(1));
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
    await().until(() -> send(request("/kv/get/k")).statusCode() == 503);
    assertTrue(!drained.isDone());
    keys.pending.complete(null);
    assertEquals(200, response.get().statusCode());
    drained.get();
    assertEquals(200, send(request("/livez")).statusCode());
  }

  private JsonNode post(String body, int status) throws Exception {
    return send(
        request("/kv/set")
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(body)),
        status);
  }

  private String error(HttpRequest.Builder request, int status) throws Exception {
    return send(request, status).get("error").asText();
  }

  private JsonNode send(HttpRequest.Builder request, int status) throws Exception {
    HttpResponse<String> response = send(request);
    assertEquals(status, response.statusCode(), response.body());
    return new ObjectMapper().readTree(response.body());
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path));
  }

  private static JsonNode json(String text) throws Exception {
    return new ObjectMapper().readTree(text.replace('\'', '"'));
  }

  @Test
  void aWriteThatWasNotAppliedIsRetried() throws Exception {
    server.close();
    server =
        FakeNode.startServer(FakeNode.LOCAL_ACCESS, NodeStatus.newBuilder().setVoter(true).build());
    server.serve(new KvApi(keys, keys, (_, _) -> new CompletableFuture<>()));
    keys.nextFailures.add(RequestException.unavailable("the leader is stepping down"));
    keys.nextFailures.add(RequestException.notLeader("", "this node has just become the leader"));
    post("{\"key\":\"k\",\"value\":\"v\"}", 200);
    assertEquals(3, keys.writes.size());
  }

  @Test
  void aWriteWithUnknownOutcomeIsNotRetried() throws Exception {
    keys.nextFailures.add(RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, "lost"));
    assertFailure(504, "UNAVAILABLE", "UNKNOWN");
    assertEquals(1, keys.writes.size());
  }

  @Test
  void aReadOnlyReplicaRejectsAWriteWithoutRetrying() throws Exception {
    keys.nextFailures.add(RequestException.notLeader("n2:7400", "this node is a replica"));
    assertFailure(503, "NOT_LEADER", "NOT_APPLIED");
    assertEquals(1, keys.writes.size());
  }

  @Test
  void retriesStopBeforeTheDeadlineWithTheKnownOutcome() {
    keys.failure = RequestException.unavailable("no leader");
    var requests =
        new KvRequestExecutor(
            () -> new KvApi(keys, keys, (_, _) -> new CompletableFuture<>()), () -> true);
    var context = RequestContext.internal(Duration.ofMillis(1200));
    var write = requests.write(Operation.newBuilder(), null, context);
    assertEquals(keys.failure, assertThrows(CompletionException.class, write::join).getCause());
  }
}
