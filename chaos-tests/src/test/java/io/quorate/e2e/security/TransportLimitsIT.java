package io.quorate.e2e.security;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.e2e.security.TestClient.Result;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WriteReply;
import io.quorate.tls.BearerToken;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks on a real cluster that each limit is the same for gRPC and HTTP. */
@Timeout(60)
class TransportLimitsIT {
  private static final int CONNECTIONS = 6;
  private static final String NO_WATCHES = "(?s).*\nquorate_watches_open\\S* 0(\\.0)?\n.*";

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("transport-limits")
              .inProcess()
              .nodes(2)
              .tls()
              .set("lock.max_waits_per_client", "2")
              .set("lock.max_waits_per_node", "3")
              .set("listen.max_connections_per_client", Integer.toString(CONNECTIONS))
              .set("watch.max_per_client", "2")
              .set("watch.max_per_node", "3")
              .set("limits.value_bytes", "64KiB"));

  private static final AtomicInteger NAMES = new AtomicInteger();

  /** The tests share one client for each cluster, because TLS handshakes are slow. */
  private static final Map<Cluster, TestClient> ADMINS = new HashMap<>();

  private final Cluster cluster = SHARED.get();
  private final List<AutoCloseable> open = new ArrayList<>();
  private TestClient admin;

  @BeforeEach
  void connect() throws Exception {
    if (!ADMINS.containsKey(cluster)) {
      TestClient client = TestClient.connectAs(cluster, cluster.node(1), "admin");
      assertEquals("OK", client.request("PUT /v1/collections/c {'dimension':1}").code());
      ADMINS.put(cluster, client);
    }
    admin = Objects.requireNonNull(ADMINS.get(cluster));
  }

  @AfterEach
  void closeStreams() throws Exception {
    for (AutoCloseable stream : open) {
      stream.close();
    }
    await().until(() -> admin.send("GET /metrics").body().matches(NO_WATCHES));
  }

  @Test
  void bothTransportsShareTheWatchLimitsWhichLeaveLocksAlone() throws Exception {
    TestClient alice = newUser(0);
    watchOverGrpc(alice);
    watchOverHttp(alice);
    assertWatchRejected(alice, "watch.max_per_client");
    TestClient bob = newUser(0);
    watchOverHttp(bob);
    assertWatchRejected(bob, "watch.max_per_node");
    assertLocksWork(alice);
  }

  @Test
  void aUsersStreamLimitCountsWatchesOnBothTransportsButSeparately() throws Exception {
    TestClient overHttp = newUser(1);
    watchOverHttp(overHttp);
    assertWatchRejected(overHttp, "limit of 1 ");
    TestClient overGrpc = newUser(1);
    watchOverGrpc(overGrpc);
    assertWatchRejected(overGrpc, "limit of 1 ");
    assertLocksWork(overGrpc);
  }

  @Test
  void bothTransportsShareTheLimitsOnLockWaitsWhichLeaveFreeLocksAlone() throws Exception {
    assertAcquires(admin, "busy", true);
    TestClient alice = newUser(1);
    waitOverGrpc(alice);
    waitOverHttp(alice);
    assertWaitRejected(alice, "lock.max_waits_per_client");
    TestClient bob = newUser(0);
    waitOverHttp(bob);
    assertWaitRejected(bob, "lock.max_waits_per_node");
    assertEquals(3, waiters());

    String free = "name: 'free-1' lease_id: %s wait_ms: 60000".formatted(lease(alice));
    assertTrue(alice.call(LockGrpc.getAcquireMethod(), free).text().contains("acquired: true"));
    assertAcquires(alice, "free-2", true);
  }

  @Test
  void eachPortLimitsTheConnectionsOfAClientButServesProbesAndAdministrators() throws Exception {
    List<TestClient> clients = new ArrayList<>();
    while (clients.size() <= CONNECTIONS) {
      clients.add(TestClient.connectAs(cluster, cluster.node(2), "admin"));
    }
    for (TestClient client : clients.subList(0, CONNECTIONS)) {
      client.call(KvGrpc.getReadMethod(), "get { key: 'k' }");
      client.send("GET /v1/keys/k");
    }
    TestClient last = clients.getLast();
    assertRejected(
        "listen.max_connections_per_client",
        last.call(KvGrpc.getReadMethod(), "get { key: 'k' }"),
        last.send("GET /v1/keys/k"));
    assertEquals("OK", last.request("GET /readyz").code());
    assertEquals("OK", last.request("GET /v1/auth").code());
    assertEquals("OK", last.call(AuthGrpc.getGetPolicyMethod(), "").code());

    for (TestClient client : clients.subList(0, CONNECTIONS)) {
      client.disconnect();
    }
    await().until(() -> last.call(KvGrpc.getReadMethod(), "get { key: 'k' }").code().equals("OK"));
    await().until(() -> last.request("GET /v1/keys").code().equals("OK"));
    last.disconnect();
  }

  /** A request for each transport. # is the size, and {@code <text>} repeats that often. */
  record Limit(MethodDescriptor<?, ?> method, String grpc, String http) {}

  static Stream<Arguments> sizes() {
    return Stream.of(
        limit("key", 16_384, write("put { key: '<k>' }", "PUT /v1/keys/<k> {'value':''}")),
        limit(
            "key of a read",
            16_384,
            read("multi_get { keys: '<k>' }", "POST /v1/batch-get {'keys':['<k>']}")),
        limit(
            "value",
            64 << 10,
            write("put { key: 'k' value: '<v>' }", "PUT /v1/keys/k {'value':'<v>'}")),
        limit(
            "time to live",
            3653 * 86_400_000L,
            write("put { key: 'k' ttl_ms: # }", "PUT /v1/keys/k {'value':'','ttl_ms':#}")),
        limit(
            "keys of a read",
            1000,
            read("multi_get { <keys: 'k' > }", "POST /v1/batch-get {'keys':[<'k',>]}")),
        limit(
            "range delete",
            1000,
            write(
                "delete_range { start: 'x' end: 'y' limit: # }",
                "DELETE /v1/keys?prefix=x&limit=#")),
        limit(
            "transaction",
            16_384,
            write(
                "transaction { <otherwise { get { key: 'k' } } > }",
                "POST /v1/transactions {'otherwise':[<{'get':{'key':'k'}},>]}")),
        limit(
            "document ID",
            512,
            write(
                "put_documents { collection: 'c' documents { id: '<d>' } }",
                "PUT /v1/collections/c/documents/<d> {}")),
        limit(
            "documents of a write",
            1000,
            write(
                "put_documents { collection: 'c' <documents { id: 'd' } > }",
                "POST /v1/collections/c/documents {'documents':[<{'id':'d'},>]}")),
        limit(
            "query",
            1000,
            read(
                "query_documents { collection: 'c' limit: # }",
                "POST /v1/collections/c/query {'limit':#}")),
        limit(
            "search",
            1000,
            read(
                "search_documents { collection: 'c' vector: 1 limit: # }",
                "POST /v1/collections/c/search {'vector':[1],'limit':#}")),
        limit(
            "lock name",
            1024,
            lock("name: '<n>' lease_id: LEASE", "PUT /v1/locks/<n> {'lease_id':'LEASE'}")),
        limit(
            "lock value",
            4096,
            lock(
                "name: 'v' lease_id: LEASE value: '<v>'",
                "PUT /v1/locks/v {'lease_id':'LEASE','value':'<v>'}")),
        limit(
            "lock wait",
            60_000,
            lock(
                "name: 'wLEASE' lease_id: LEASE wait_ms: #",
                "PUT /v1/locks/wLEASE {'lease_id':'LEASE','wait_ms':#}")));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("sizes")
  void bothTransportsAcceptTheLargestSizeAndRejectTheNext(String name, long max, Limit limit)
      throws Exception {
    assertEquals(List.of("OK", "OK"), codes(limit, max), name);
    List<String> codes = codes(limit, max + 1);
    assertTrue(List.of("INVALID_ARGUMENT", "TOO_LARGE").contains(codes.getFirst()), name + codes);
    assertEquals(codes.getFirst(), codes.getLast(), name);
  }

  static Stream<Limit> unlimited() {
    return Stream.of(
        read("scan { limit: # }", "GET /v1/keys?limit=#"),
        read("lease_list { limit: # }", "GET /v1/leases?limit=#"),
        read("scan {} options { timeout_ms: # }", "GET /v1/keys?timeout_ms=#"));
  }

  @ParameterizedTest
  @MethodSource("unlimited")
  void bothTransportsAcceptAnyPageSizeAndTimeout(Limit limit) throws Exception {
    assertEquals(List.of("OK", "OK"), codes(limit, Integer.MAX_VALUE));
  }

  private List<String> codes(Limit limit, long size) throws Exception {
    String lease = lease(admin);
    return List.of(
        admin.call(limit.method, expand(limit.grpc, size).replace("LEASE", lease)).code(),
        admin.request(expand(limit.http, size).replace("LEASE", lease)).code());
  }

  private static String expand(String template, long size) {
    String[] parts = template.replace("#", Long.toString(size)).split("[<>]", -1);
    return parts.length == 1
        ? parts[0]
        : (parts[0] + parts[1].repeat(Math.toIntExact(size)) + parts[2]).replace(",]", "]");
  }

  private static Arguments limit(String name, long max, Limit limit) {
    return Arguments.of(name, max, limit);
  }

  private static Limit write(String operation, String http) {
    return new Limit(KvGrpc.getWriteMethod(), "operation { " + operation + " }", http);
  }

  private static Limit read(String grpc, String http) {
    return new Limit(KvGrpc.getReadMethod(), grpc, http);
  }

  private static Limit lock(String grpc, String http) {
    return new Limit(LockGrpc.getAcquireMethod(), grpc, http);
  }

  private void watchOverGrpc(TestClient client) {
    var watch = client.open(WatchGrpc.getWatchMethod(), new Metadata()).send("key: 'k'");
    watch.call.halfClose();
    open.add(() -> watch.call.cancel("done", null));
    await().until(() -> !watch.messages.isEmpty());
  }

  private void watchOverHttp(TestClient client) throws Exception {
    var response =
        client.http().send(client.build("GET /v1/watch?key=k"), BodyHandlers.ofInputStream());
    open.add(response.body());
    assertEquals(200, response.statusCode());
  }

  private static void assertWatchRejected(TestClient client, String reason) throws Exception {
    Result grpc = client.call(WatchGrpc.getWatchMethod(), "key: 'k'");
    assertEquals("OVERLOADED", grpc.code());
    assertRejected(reason, grpc, client.send("GET /v1/watch?key=k"));
  }

  private void waitOverGrpc(TestClient client) {
    int before = waiters();
    String request = "name: 'busy' lease_id: %s wait_ms: 60000".formatted(lease(client));
    var wait = client.open(LockGrpc.getAcquireMethod(), new Metadata()).send(request);
    wait.call.halfClose();
    open.add(() -> wait.call.cancel("done", null));
    await().until(() -> waiters() > before);
  }

  private void waitOverHttp(TestClient client) {
    int before = waiters();
    var request = client.build(acquire("busy", lease(client), 60_000));
    var wait = client.http().sendAsync(request, BodyHandlers.discarding());
    open.add(() -> wait.cancel(true));
    await().until(() -> waiters() > before);
  }

  private int waiters() {
    return admin
        .call(KvGrpc.getReadMethod(), "scan { start: 'busy/.waiters/' end: 'busy/.waiters0' }")
        .first(ReadReply.class)
        .getScan()
        .getKvsCount();
  }

  private static void assertWaitRejected(TestClient client, String reason) throws Exception {
    String lease = lease(client);
    assertRejected(
        reason,
        client.call(LockGrpc.getAcquireMethod(), "name: 'busy' wait_ms: 1 lease_id: " + lease),
        client.send(acquire("busy", lease, 1)));
  }

  private static void assertRejected(String reason, Result grpc, HttpResponse<String> http) {
    assertEquals("OVERLOADED", grpc.code());
    assertEquals(429, http.statusCode(), http.body());
    assertTrue(grpc.text().contains(reason), grpc.text());
    assertTrue(http.body().contains(reason) && http.body().contains("NOT_APPLIED"), http.body());
  }

  private void assertLocksWork(TestClient client) throws Exception {
    String name = "lock-" + NAMES.getAndIncrement();
    assertAcquires(client, name, true);
    assertAcquires(client, name, false);
  }

  private static void assertAcquires(TestClient client, String lock, boolean acquired)
      throws Exception {
    String response = client.send(acquire(lock, lease(client), 1)).body();
    assertTrue(response.contains("\"acquired\":" + acquired), response);
  }

  private static String acquire(String lock, String lease, int waitMs) {
    return "PUT /v1/locks/%s {'lease_id':'%s','wait_ms':%d}".formatted(lock, lease, waitMs);
  }

  private static String lease(TestClient client) {
    var reply =
        client
            .call(KvGrpc.getWriteMethod(), "operation { lease_grant { ttl_ms: 600000 } }")
            .first(WriteReply.class);
    return Long.toUnsignedString(reply.getResult().getLease().getLeaseId());
  }

  /** Creates an administrator, whose requests use the connections of {@link #admin}. */
  private TestClient newUser(int maxStreams) {
    String name = "user" + NAMES.getAndIncrement();
    BearerToken token = BearerToken.generate();
    for (String change :
        List.of(
            "create_user { name: '%s' roles: 'admin' }".formatted(name),
            "set_limits { name: '%s' limits { max_streams: %d } }".formatted(name, maxStreams),
            "create_token { id: '%s' user: '%s' hash: '%s' }"
                .formatted(token.id(), name, TextFormat.escapeBytes(token.hash())))) {
      admin
          .call(AuthGrpc.getChangePolicyMethod(), "change { " + change + " }")
          .first(ChangePolicyReply.class);
    }
    return admin.with(token);
  }
}
