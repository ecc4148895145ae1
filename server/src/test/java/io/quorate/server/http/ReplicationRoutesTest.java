package io.quorate.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.KvApi;
import io.quorate.testing.Schema;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicationRoutesTest {
  /** Cluster time falls behind the wall clock whenever there is no leader. */
  private static final long CLUSTER_TIME_MS = 1_729_000_000_000L;

  private static final NodeStatus MASTER =
      node("n1")
          .setRole("leader")
          .setBytesSent(1900)
          .setOperations(15_234)
          .setTimeMs(CLUSTER_TIME_MS)
          .build();
  private static final NodeStatus CAUGHT_UP =
      node("n2")
          .setRole("learner")
          .setOperations(15_234)
          .setTimeMs(CLUSTER_TIME_MS)
          .setReplicaState("connected")
          .setLagOperations(0)
          .setLagBytes(0)
          .setLagMs(0)
          .setCatchUpMs(0)
          .setLastContactMs(1_729_612_800_456L)
          .setLogBytesReceived(1000)
          .setLogBytesSent(1000)
          .build();
  private static final NodeStatus LAGGING =
      node("n3")
          .setRole("learner")
          .setOperations(15_211)
          .setReplicaState("lagging")
          .setLagOperations(23)
          .setLagBytes(102_400)
          .setLagMs(1500)
          .setCatchUpMs(2100)
          .setLastContactMs(1_729_612_800_456L)
          .setLogBytesSent(900)
          .setSnapshotBytes(52_428_800)
          .build();
  private static final NodeStatus DISCONNECTED =
      node("n4").setRole("none").setReachable(false).setReplicaState("disconnected").build();
  private static final ClusterStatus CLUSTER =
      ClusterStatus.newBuilder()
          .setLeader("n1")
          .addAllNodes(List.of(MASTER, CAUGHT_UP, LAGGING, DISCONNECTED))
          .build();

  private final HttpClient client = HttpClient.newHttpClient();
  private final FakeKeys keys = new FakeKeys();
  private HttpServer server = start(MASTER);

  private static NodeStatus.Builder node(String name) {
    return NodeStatus.newBuilder()
        .setId(name)
        .setNodeId("id-" + name)
        .setAddress(name + ".test:7400")
        .setReachable(true);
  }

  private HttpServer start(NodeStatus self) {
    return start(self, CLUSTER);
  }

  private HttpServer start(NodeStatus self, ClusterStatus cluster) {
    var node = new FakeNode();
    node.status = self;
    node.cluster = cluster;
    HttpServer started = node.startServer(FakeNode.config(0, FakeNode.LOCAL_ACCESS));
    started.serve(new KvApi(keys, keys, (_, _) -> new CompletableFuture<>()));
    return started;
  }

  @AfterEach
  void stop() {
    server.close();
    client.close();
  }

  @Test
  void theMasterReportsTheLargestReplicaLag() throws Exception {
    assertEquals(
        json(
            """
            {"enabled":true,"role":"master","bind_address":"0.0.0.0:7400","connected_replicas":2,
             "replication_log_size":1000000,"current_offset":15234,"replication_lag_ms":1500}
            """),
        get("/replication/status"));
    assertEquals(
        json(
            """
            {"role":"master","bytes_sent":1900,"bytes_received":0,"last_sync":1729612800,
             "operations_pending":23,"snapshot_size":52428800,"connected_replicas":2,
             "current_offset":15234,"replication_log_size":1000000}
            """),
        get("/replication/stats"));
  }

  @Test
  void aReplicaReportsItsOwnLag() throws Exception {
    server.close();
    server = start(CAUGHT_UP);
    assertEquals(
        json(
            """
            {"enabled":true,"role":"replica","bind_address":"0.0.0.0:7400","connected_replicas":2,
             "replication_log_size":1000000,"current_offset":15234,"replication_lag_ms":0}
            """),
        get("/replication/status"));
    assertEquals(
        json(
            """
            {"role":"replica","bytes_sent":0,"bytes_received":1000,"last_sync":1729612800,
             "operations_pending":0,"snapshot_size":0,"connected_replicas":2,"current_offset":15234,
             "replication_log_size":1000000}
            """),
        get("/replication/stats"));
  }

  @Test
  void anUnresponsiveMasterIsNotListedAndHasNoConnectedReplicas() throws Exception {
    var cluster = CLUSTER.toBuilder().clearLeader();
    cluster.getReplicationBuilder().setPrimary("n1");
    server.close();
    server = start(CAUGHT_UP, cluster.build());

    assertEquals(0, get("/replication/status").get("connected_replicas").asInt());
    assertEquals(3, get("/replication/replicas").get("count").asInt());
  }

  @Test
  void listsReplicasWithNullForUnknownValues() throws Exception {
    JsonNode response = get("/replication/replicas");
    assertEquals(3, response.get("count").asInt());
    assertEquals(
        json(
            """
            [{"id":"id-n2","host":"n2.test","port":7400,"status":"Connected","lag_ms":0,
              "last_heartbeat":1729612800,"operations_synced":15234,"address":"n2.test:7400",
              "offset":15234,"lag_operations":0,"halt_reason":null},
             {"id":"id-n3","host":"n3.test","port":7400,"status":"Lagging","lag_ms":1500,
              "last_heartbeat":1729612800,"operations_synced":15211,"address":"n3.test:7400",
              "offset":15211,"lag_operations":23,"halt_reason":null},
             {"id":"id-n4","host":"n4.test","port":7400,"status":"Disconnected","lag_ms":null,
              "last_heartbeat":null,"operations_synced":null,"address":"n4.test:7400",
              "offset":null,"lag_operations":null,"halt_reason":null}]
            """),
        response.get("replicas"));
    assertEquals(
        json(
            """
            {"primary":"n1.test:7400","replicas":[
              {"host":"n2.test","lag_bytes":0,"lag_seconds":0.0,"status":"streaming",
               "halt_reason":null},
              {"host":"n3.test","lag_bytes":102400,"lag_seconds":2.1,"status":"catching_up",
               "halt_reason":null},
              {"host":"n4.test","lag_bytes":null,"lag_seconds":null,"status":"disconnected",
               "halt_reason":null}]}
            """),
        get("/admin/replication/status"));
  }

  @Test
  void passesSettingsToTheConfigurator() throws Exception {
    JsonNode reply =
        send(
            post(
                "/replication/configure",
                "{\"role\":\"master\",\"bind_address\":\"0.0.0.0:7001\",\"heartbeat_interval\":5}"),
            200);
    assertEquals("Master", reply.get("role").asText());
    assertEquals(
        "role: \"master\" bind_address: \"0.0.0.0:7001\" heartbeat_interval_s: 5",
        reply.get("message").asText());
    JsonNode rejection = send(post("/replication/configure", "{\"role\":\"replica\"}"), 400);
    assertEquals("role: this node stays a master", rejection.get("error").asText());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'role':'master'",
        "[1]",
        "{}",
        "{'role':'master','heartbeat':5}",
        "{'role':'master','log_size':'many'}",
        "{'role':'master','log_size':0}",
        "{'role':'master','heartbeat_interval':4294967297}",
        "{'role':'master','bind_address':7001}"
      })
  void rejectsMalformedSettings(String json) throws Exception {
    send(post("/replication/configure", json.replace('\'', '"')), 400);
  }

  @Test
  void promotesAReplicaWithAnEmptyRequest() throws Exception {
    JsonNode reply = send(request("/replication/promote").POST(BodyPublishers.noBody()), 200);
    assertEquals("n1", reply.get("from").asText());
    assertTrue(reply.get("done").asBoolean());
    JsonNode plan = send(post("/replication/promote", "{\"node\":\"n3\",\"plan\":true}"), 200);
    assertEquals("n3", plan.get("to").asText());
    assertFalse(plan.get("done").asBoolean());
    JsonNode rejection = send(post("/replication/promote", "{\"node\":\"n9\"}"), 409);
    assertEquals("n9 is unreachable", rejection.get("error").asText());
  }

  /** Calls every endpoint outside /v1 and validates its response against the OpenAPI document. */
  @Test
  void responsesMatchTheOpenApiDocument() throws Exception {
    keys.values.put(ByteString.copyFromUtf8("k"), ByteString.copyFrom(new byte[] {-1}));
    JsonNode description = get("/openapi.json");
    JsonNode failure = description.at("/components/schemas/Failure");
    List<String> checked = new ArrayList<>();
    for (var path : description.get("paths").properties()) {
      if (path.getKey().startsWith("/v1/")) {
        checked.add(path.getKey());
        continue;
      }
      for (var method : path.getValue().properties()) {
        HttpRequest.Builder request =
            request(path.getKey().replace("{key}", "k"))
                .header("Content-Type", "application/json")
                .method(
                    method.getKey().toUpperCase(java.util.Locale.ROOT),
                    method.getKey().equals("post")
                        ? BodyPublishers.ofString(
                            switch (path.getKey()) {
                              case "/kv/set" -> "{\"key\":\"a\",\"value\":\"b\"}";
                              case "/replication/promote" -> "{}";
                              case "/replication/mode" -> "{\"mode\":\"sync\"}";
                              default -> "{\"role\":\"master\"}";
                            })
                        : BodyPublishers.noBody());
        HttpResponse<String> response = client.send(request.build(), BodyHandlers.ofString());
        JsonNode content = method.getValue().at("/responses/200/content");
        // Only a file-based replica can reload.
        int expectedStatus =
            switch (path.getKey()) {
              case "/reload" -> 409;
              case "/leader", "/primary", "/replica" ->
                  503; // This node is a leader that is not ready.
              default -> 200;
            };
        assertEquals(expectedStatus, response.statusCode(), response.body());
        if (expectedStatus == 409) {
          Schema.check(description, failure, json(response.body()), path.getKey());
        } else if (content.has("application/json")) {
          Schema.check(
              description,
              content.at("/application~1json/schema"),
              json(response.body()),
              path.getKey());
        } else {
          assertTrue(content.has("text/plain"), path.getKey());
        }
        checked.add(path.getKey());
      }
    }
    for (String name :
        get("/").get("endpoints").properties().stream().map(e -> e.getKey()).toList()) {
      assertTrue(checked.contains(name.replaceFirst("^[A-Z]+ ", "")), name);
    }
    Schema.check(description, failure, send(request("/nothing"), 404), "/nothing");
  }

  private HttpRequest.Builder post(String path, String body) {
    return request(path)
        .header("Content-Type", "application/json")
        .POST(BodyPublishers.ofString(body));
  }

  private JsonNode get(String path) throws Exception {
    return send(request(path), 200);
  }

  private JsonNode send(HttpRequest.Builder request, int status) throws Exception {
    HttpResponse<String> response = client.send(request.build(), BodyHandlers.ofString());
    assertEquals(status, response.statusCode(), response.body());
    return json(response.body());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path));
  }

  private static JsonNode json(String text) throws Exception {
    return new ObjectMapper().readTree(text);
  }
}
