package io.quorate.e2e.monitoring;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Document;
import io.quorate.client.Filter;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.QuorateClient;
import io.quorate.client.UserLimits;
import io.quorate.client.Watch;
import io.quorate.client.WriteConcern;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code quorate top}, {@code clients} and {@code watches}, with access control. */
@Timeout(120)
class LoadIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("load")
              .inProcess()
              .nodes(2)
              .mirror("m1", "n1")
              .tls()
              .set("etcd.enabled", "true")
              .set("log.slow_request_threshold", "1ms"));

  private final Cluster cluster = SHARED.get();

  /** Follows docs/runbooks/load.md. */
  @Test
  void oneCommandFindsEachCulpritAmongTwentyClients() {
    var orders = cluster.client().collection("orders");
    orders.create(CollectionOptions.documents());
    orders.upsertAll(
        IntStream.range(0, 3000)
            .mapToObj(i -> Document.of("o" + i).with("status", "paid"))
            .toList());
    List<QuorateClient> clients =
        IntStream.range(0, 20)
            .mapToObj(i -> cluster.clientBuilder().clientName("app " + i).build())
            .toList();
    List<Watch> watches = new ArrayList<>();
    try {
      for (int i = 0; i < 20; i++) {
        watches.add(clients.get(i).kv().watchPrefix("config/").open());
        clients.get(i).kv().get("flags/checkout");
        for (int key = 0; key < 5; key++) {
          clients.get(i).kv().get("users/" + i + "/" + key);
        }
      }

      for (int i = 0; i < 200; i++) {
        clients.get(7).kv().get("flags/checkout");
      }
      assertPrints("top", "\nKEY .*\nflags/checkout +2\\d\\d .* app 7@127.0.0.1 ");

      // The queries must take longer than the import, and one of them must be sampled as slow.
      await()
          .atMost(Cluster.TIMEOUT)
          .untilAsserted(() -> {
            for (int i = 0; i < 20; i++) {
              clients.get(11).collection("orders").query(Filter.eq("status", "refunded"));
            }
            assertPrints("top --sort time", "\nCOLLECTION .*\norders .* \\d{5,} +app 11@");
            String slow =
                assertPrints(
                    "top --sort time --limit 50",
                    "orders by status from app 11@.*\\R.*execute .*scanned 30\\d\\d\\R");
            assertFalse(slow.contains("refunded"), slow);
            assertPrints("top --limit 1", "^Last .*(\n.+)*\napp 11@.*: \\d+% of execution time\n");
          });
      run("collection alter orders --add-index status --wait").expect(0);

      for (int i = 0; i < 40; i++) {
        watches.add(clients.get(13).kv().watch("jobs/" + (i % 2)).open());
      }
      assertPrints(
          "top watches",
          "^CLIENT .*\napp 13@\\S+ \\S+ +41 (?s).*TARGET\napp 13@\\S+ \\S+ +20 .* key jobs/");
      assertPrints(
          "top clients", "^CLIENT .*\napp 13@\\S+ \\S+ +\\S+ +[1-9] +41 (.*\napp \\d+@){19}");
    } finally {
      watches.forEach(Watch::close);
      clients.forEach(QuorateClient::close);
    }
    await().untilAsserted(() -> assertPrints("top watches", "No open watches"));
  }

  @Test
  void aFastQueryThatScansMuchAndWatchesOfDistinctKeysAreListed() throws Exception {
    Cluster.named("load-hidden")
        .inProcess()
        .nodes(1)
        .set("log.slow_request_threshold", "1d")
        .run(own -> {
          var orders = own.client().collection("orders");
          orders.create(CollectionOptions.documents());
          orders.upsertAll(IntStream.range(0, 5000).mapToObj(i -> Document.of("o" + i)).toList());
          orders.query(Filter.eq("carrier", "x"));
          var node = own.leader();
          var leaker = node.clientBuilder().clientName("leaker").build();
          try (leaker;
              var _ = own.client().kv().watch("older").open();
              var _ = leaker.kv().watch("leak/1").open();
              var _ = leaker.kv().watch("leak/2").open()) {
            String top = node.httpGet("/v1/cluster/top");
            String watches = node.httpGet("/v1/cluster/watches?limit=1");
            assertAll(
                () -> assertTrue(top.contains("carrier"), top),
                () -> assertTrue(watches.contains("leak/"), watches));
          }
        });
  }

  @Test
  void aForwardedWriteCountsOnceAndAMirrorReportsSeparately() throws Exception {
    ClusterNode follower = cluster.followers().getFirst();
    send(
        request(follower, "/v1/keys/forwarded")
            .header("User-Agent", "script/1 (Linux)")
            .header("Content-Type", "application/json")
            .PUT(BodyPublishers.ofString("{\"value\":\"v\"}")));
    JsonNode list = send(request(cluster.leader(), "/v1/cluster/clients?client=script/1"));
    assertEquals(1, list.get("clients").size(), list::toString);
    assertEquals(1, list.at("/clients/0/load/requests").asInt());
    assertTrue(list.at("/clients/0/load/execution_micros").asInt() > 0);

    cluster.start("m1");
    cluster.awaitMirrorsServing();
    ClusterNode mirror = cluster.node("m1");
    send(request(mirror, "/v1/keys/forwarded").header("User-Agent", "reader"));
    assertPrints("top --mirror " + mirror.address(), "(?s) on m1: .*\nreader@");
    await().until(() -> run("top").expect(0).err().contains("(see --mirror): m1"));
    assertTrue(run("top --sort cost").err().contains("sort must be requests, bytes or time"));
    run("top watches --limit 0").expect(2);
  }

  @Test
  void anEtcdReadAtARevisionCountsOnce() throws Exception {
    ClusterNode node = cluster.followers().getFirst();
    await().untilAsserted(() -> send(etcdRange(node, 0)));
    long revision = cluster.client().kv().put("k", "v").revision();
    send(etcdRange(node, revision).header("User-Agent", "past"));
    JsonNode list = send(request(node, "/v1/cluster/clients?client=past"));
    assertEquals(1, list.at("/clients/0/load/requests").asInt(), list::toString);
    String top = run("top --limit 1000").expect(0).out();
    assertFalse(top.contains("history"), top);
  }

  private HttpRequest.Builder etcdRange(ClusterNode node, long revision) {
    return HttpRequest.newBuilder(URI.create(cluster.security().etcdUrl(node) + "/v3/kv/range"))
        .POST(BodyPublishers.ofString("{\"key\":\"aw==\",\"revision\":" + revision + "}"));
  }

  @Test
  void aUserSeesOnlyTheNamesThatItsRolesPermit() throws Exception {
    var auth = cluster.client().admin().auth();
    auth.createRole(
        "viewer", List.of(Grant.cluster(Permission.READ), Grant.keys(Permission.READ, "open/")));
    auth.createUser("viewer", List.of("viewer"));
    String token = auth.createToken("viewer", "").secret();
    try (var other = cluster.clientBuilder().clientName("secret-client").build();
        var own = cluster.clientBuilder().token(token).clientName("dashboard").build();
        var _ = other.kv().watchPrefix("secret-watch/").open()) {
      other.kv().put("secret-prefix/key", "v");
      other.kv().withWriteConcern(WriteConcern.ALL.withApplied()).put("open/key", "v");
      other.collection("secret-collection").create(CollectionOptions.documents());
      other.collection("secret-collection").query(Filter.eq("secret-field", 1));
      try (var _ = own.kv().watchPrefix("open/").open()) {
        for (String report : List.of("top", "clients", "watches")) {
          var request = request(cluster.leader(), "/v1/cluster/" + report + "?limit=1000");
          assertTrue(send(request).toString().contains("secret-client"));
          String shown = send(request.header("Authorization", "Bearer " + token)).toString();
          assertFalse(shown.contains("secret") || shown.contains("admin"), shown);
          assertTrue(shown.contains("dashboard") && shown.contains("\"restricted\":true"), shown);
          assertEquals(!report.equals("clients"), shown.contains("open/"), shown);
        }
      }
    }
  }

  @Test
  void refusedRequestsCountOnceInEveryApi() throws Exception {
    var auth = cluster.client().admin().auth();
    auth.createRole("narrow", List.of(Grant.keys(Permission.READ, "open/")));
    auth.createUser("denied", List.of("narrow"));
    auth.createUser("limited", List.of("narrow"));
    auth.setLimits("limited", UserLimits.DEFAULT.withRequestsPerSecond(1));
    String denied = auth.createToken("denied", "").secret();
    String limited = auth.createToken("limited", "").secret();
    ClusterNode node = cluster.leader();
    try (var client = node.clientBuilder().token(denied).clientName("denied-grpc").build()) {
      for (int i = 0; i < 200; i++) {
        assertThrows(PermissionDeniedException.class, () -> client.kv().get("k"));
      }
    }
    assertPrints(
        "top --limit 1000",
        "^Last .*(\n.+)*\ndenied-grpc@\\S+ \\(denied\\): \\d+% of refused requests\n"
            + "(?s).*\nCLIENT +REQUESTS +REFUSED .*\ndenied-grpc@\\S+ \\S+ +20\\d +200 ");

    try (var http = cluster.security().newHttpClient()) {
      for (var token : Map.of("denied", denied, "limited", limited, "unknown", "x").entrySet()) {
        var apis = Map.of("http", request(node, "/v1/keys/k"), "etcd", etcdRange(node, 0));
        for (var api : apis.entrySet()) {
          String name = token.getKey() + "-" + api.getKey();
          var request =
              api.getValue()
                  .header("User-Agent", name)
                  .header("Authorization", "Bearer " + token.getValue());
          for (int i = 0; i < 5; i++) {
            assertTrue(http.send(request.build(), BodyHandlers.discarding()).statusCode() > 400);
          }
          if (token.getKey().equals("unknown")) continue;
          JsonNode list = send(request(node, "/v1/cluster/clients?client=" + name));
          assertEquals(5, list.at("/clients/0/load/requests").asInt(), name + list);
          assertEquals(5, list.at("/clients/0/load/refused").asInt(), name + list);
        }
      }
    }

    // Both clients with an invalid token are counted under their host.
    assertPrints("top --limit 1000", "\n[^@\\s]*127.0.0.1 +\\d+ +10 ");

    // The client repeats a request until the limit admits it.
    try (var client = node.clientBuilder().token(limited).clientName("limited-grpc").build()) {
      client.kv().get("open/key");
      client.kv().get("open/key");
    }
    JsonNode list = send(request(node, "/v1/cluster/clients?client=limited-grpc"));
    assertTrue(list.at("/clients/0/load/refused").asInt() > 0, list::toString);
  }

  private HttpRequest.Builder request(ClusterNode node, String path) {
    return HttpRequest.newBuilder(cluster.security().uri(node, path));
  }

  private JsonNode send(HttpRequest.Builder request) throws Exception {
    try (var http = cluster.security().newHttpClient()) {
      var response = http.send(request.build(), BodyHandlers.ofString());
      assertEquals(200, response.statusCode(), response.body());
      return new ObjectMapper().readTree(response.body());
    }
  }

  private String assertPrints(String command, String pattern) {
    String out = run(command).expect(0).out();
    assertTrue(Pattern.compile(pattern).matcher(out).find(), out);
    return out;
  }

  private CliRunner.Result run(String command) {
    var files = cluster.security().certificates();
    String line =
        "%s --endpoints https://%s --cacert %s --tls-cert %s --tls-key %s"
            .formatted(
                command,
                cluster.node("n1").address(),
                files.ca(),
                files.certificate("admin"),
                files.key("admin"));
    return InProcessCli.run(line.split(" ", -1));
  }
}
