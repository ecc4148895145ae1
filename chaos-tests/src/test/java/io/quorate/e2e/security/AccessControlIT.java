package io.quorate.e2e.security;

import static io.quorate.e2e.security.TestClient.audit;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.QuorateException;
import io.quorate.e2e.security.AccessCases.Case;
import io.quorate.e2e.security.AccessCases.Need;
import io.quorate.e2e.security.TestClient.Result;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.ServerFrame;
import io.quorate.proto.v1.SnapshotManifest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WhoAmIReply;
import io.quorate.proto.v1.WriteReply;
import io.quorate.tls.BearerToken;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks access control on a real cluster. Every request of {@link AccessCases} is sent to both
 * nodes, so one of them forwards it.
 */
class AccessControlIT {
  private static final String CANARY = "canary";
  private static final List<ServiceDescriptor> PROTECTED_SERVICES =
      List.of(
          KvGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor(),
          SnapshotsGrpc.getServiceDescriptor(),
          ServerReflectionGrpc.getServiceDescriptor());
  private static final List<String> PROBES =
      List.of(
          "GET /livez",
          "GET /readyz",
          "GET /health",
          "GET /writable",
          "GET /leader",
          "GET /primary");

  // The check after each test waits until the cursors of abandoned scans have expired.
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("access-control")
              .inProcess()
              .nodes(2)
              .tls()
              .set("reads.cursor_timeout", "1s"));

  private static final AtomicInteger NAMES = new AtomicInteger();

  // The tests share these until a failure replaces the cluster, because TLS handshakes are slow.
  private static final Map<ClusterNode, TestClient> anonymous = new HashMap<>();
  private static final Map<ClusterNode, TestClient> admins = new HashMap<>();
  private static final Map<Set<Need>, BearerToken> users = new HashMap<>();

  private final Cluster cluster = SHARED.get();
  private final List<Case> cases = new AccessCases().all;

  @BeforeEach
  void connectAndCreateData() throws Exception {
    if (admins.containsKey(cluster.node(1))) return;
    List.of(anonymous, admins, users).forEach(Map::clear);
    for (ClusterNode member : cluster.nodes()) {
      anonymous.put(member, TestClient.connect(cluster, member, null));
      admins.put(member, TestClient.connectAs(cluster, member, "admin"));
    }
    write(admin(), "put { key: 'other/k' }");
    write(admin(), "create_collection { collection { name: 'docs' dimension: 2 } }");
    write(admin(), "create_collection { collection { name: '" + CANARY + "' } }");
    write(admin(), "put { key: 'a/" + CANARY + "' }");
  }

  @Test
  void everyMethodRouteAndFormHasACase() throws Exception {
    Set<String> known =
        new HashSet<>(
            List.of(NodeGrpc.SERVICE_NAME, LogShippingGrpc.SERVICE_NAME, HealthGrpc.SERVICE_NAME));
    PROTECTED_SERVICES.forEach(service -> known.add(service.getName()));
    assertEquals(
        known,
        admin()
            .call(ServerReflectionGrpc.getServerReflectionInfoMethod(), "list_services: ''")
            .first(ServerReflectionResponse.class)
            .getListServicesResponse()
            .getServiceList()
            .stream()
            .map(ServiceResponse::getName)
            .collect(Collectors.toSet()));

    Set<Object> untested = new HashSet<>();
    PROTECTED_SERVICES.forEach(service -> untested.addAll(service.getMethods()));
    Stream.of(
            Request.getDescriptor(),
            Operation.getDescriptor(),
            Compare.getDescriptor(),
            ReadRequest.getDescriptor())
        .flatMap(message -> message.getRealOneofs().stream())
        .forEach(oneof -> untested.addAll(oneof.getFields()));
    untested.remove(Operation.getDescriptor().findFieldByName("open_session"));
    List<String> requests = new ArrayList<>(PROBES);
    requests.add("GET /replica");
    for (Case test : cases) {
      MethodDescriptor<?, ?> method = test.method();
      if (method == null) {
        requests.add(test.request());
      } else {
        untested.remove(method);
        removeFields(
            TestClient.parse(method, test.request().replaceAll("\\$[A-Z]+", "1")), untested);
      }
    }
    JsonNode paths =
        new ObjectMapper().readTree(admin().send("GET /openapi.json").body()).get("paths");
    for (var path : paths.properties()) {
      for (var method : path.getValue().properties()) {
        String route = method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey();
        String pattern = route.replaceAll("\\{.*}", ".+") + "([ ?].*)?";
        if (requests.stream().noneMatch(request -> request.matches(pattern))) {
          untested.add(route);
        }
      }
    }
    assertEquals(Set.of(), untested, "add these to AccessCases");
  }

  private static void removeFields(Object value, Set<Object> fields) {
    if (value instanceof Collection<?> elements) {
      elements.forEach(element -> removeFields(element, fields));
    } else if (value instanceof Message message) {
      for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
        fields.remove(field.getKey());
        removeFields(field.getValue(), fields);
      }
    }
  }

  @Test
  void everyRequestIsDeniedForEachMissingPermission() throws Exception {
    storeCanaries();
    List<String> requests = new ArrayList<>();
    for (Case test : cases) {
      requests.add(fillIn(test, admin()));
      test.needs().forEach(this::userWithout);
    }
    String before = state();
    for (int i = 0; i < cases.size(); i++) {
      Case test = cases.get(i);
      for (TestClient client : anonymous.values()) {
        assertDenied("UNAUTHENTICATED", test, send(client, test, requests.get(i)));
        for (Need missing : test.needs()) {
          assertDenied(
              "PERMISSION_DENIED",
              test,
              send(client.with(userWithout(missing)), test, requests.get(i)));
        }
      }
    }
    assertEquals(before, state());
  }

  private static void assertDenied(String code, Case test, Result result) {
    assertEquals(code, result.code(), test + ": " + result.text());
    assertTrue(result.text().contains("NOT_APPLIED"), test + ": " + result.text());
    assertFalse(
        result.text().matches("(?s).*(canary|current_version).*"), test + ": " + result.text());
  }

  @Test
  void everyRequestSucceedsWithExactlyItsPermissions() throws Exception {
    List<String> failures = new ArrayList<>();
    for (Case test : cases) {
      for (TestClient client : anonymous.values()) {
        // Only the leader rejects this request. The follower would close its group for a while.
        if (ClusterGrpc.getStartResyncMethod().equals(test.method())
            && client.node().equals(followerNode())) {
          continue;
        }
        if (test.request().matches(".*(a/k|docs).*")) {
          storeCanaries();
        }
        Result result = send(client.with(user(test.needs())), test, fillIn(test, client));
        if (!result.code().matches(test.result())) {
          failures.add(test + ": " + result.text());
        }
        if (ClusterGrpc.getStepDownMethod().equals(test.method())
            || test.request().endsWith("/step-down")) {
          awaitLeader();
          break;
        }
      }
    }
    assertEquals(List.of(), failures);
  }

  @Test
  void onlyAUserWhoMayWriteCanStoreSessionsOrResults() {
    var method = KvGrpc.getWriteMethod();
    String open = "operation { open_session {} }";
    String close = "idempotency_key { key: 'k' } operation { close_session {} }";
    for (TestClient client : anonymous.values()) {
      TestClient reader = client.with(user(Set.of(Need.READ_KEYS, Need.READ_DOCUMENTS)));
      assertEquals("UNAUTHENTICATED", client.call(method, open).code());
      assertEquals("PERMISSION_DENIED", reader.call(method, open).code());
      assertEquals("INVALID_ARGUMENT", reader.call(method, close).code());
      for (Need need : List.of(Need.WRITE_KEYS, Need.WRITE_DOCUMENTS, Need.ADMIN_COLLECTIONS)) {
        assertEquals("OK", client.with(user(Set.of(need))).call(method, open).code());
      }
    }
  }

  @Test
  void leasesAndLocksShowOnlyPermittedNames() {
    String readLocks = "permission: READ key_prefix: 'l/job/'";
    TestClient holder =
        leader().with(createUser("holder", "permission: WRITE key_prefix: 'l/'", readLocks));
    TestClient observer = leader().with(createUser("observer", readLocks));
    String lease = lease(holder);
    write(holder, "put { key: 'l/job/.lock' lease_id: " + lease + " }");
    write(holder, "put { key: 'l/unreadable/.lock' lease_id: " + lease + " }");

    String get = "lease_get { keys: true lease_id: " + lease + " }";
    assertEquals("holder", read(admin(), get).getLease().getOwner());
    assertEquals(2, read(admin(), get).getLease().getAttachedKeysCount());
    assertEquals(
        List.of(ByteString.copyFromUtf8("l/job/.lock")),
        read(holder, get).getLease().getAttachedKeysList());
    assertEquals(
        0,
        read(leader().with(user(Set.of(Need.WRITE_KEYS))), get).getLease().getAttachedKeysCount());

    String list = "list_locks { prefix: 'l/job/' limit: 1 }";
    assertEquals(
        "holder", read(holder, list).getLocks().getLocks(0).getHolder().getLease().getOwner());
    assertFalse(read(observer, list).getLocks().getLocks(0).getHolder().hasLease());
    assertEquals("", read(observer, list).getLocks().getNextPage());
    // A permission on only one of a lock's keys must not reveal the others.
    assertEquals(0, read(observer, "list_locks { prefix: 'l/job/.l' }").getLocks().getLocksCount());
    write(holder, "lease_revoke { lease_id: " + lease + " }");
  }

  @Test
  void probesAndTheConsolesFilesNeedNoCredentials() throws Exception {
    TestClient client = leader();
    for (String probe : PROBES) {
      assertEquals("OK", client.request(probe).code(), probe);
    }
    var follower = connection(anonymous, cluster.followers().getFirst());
    await().until(() -> follower.request("GET /replica").code(), "OK"::equals);
    assertEquals("OK", client.request("GET /console/").code());
    assertEquals("OK", client.call(HealthGrpc.getCheckMethod(), "").code());
    var watch = client.open(HealthGrpc.getWatchMethod(), new Metadata()).send("");
    watch.call.halfClose();
    await().until(() -> !watch.messages.isEmpty());
    watch.call.cancel("done", null);
    assertTrue(client.send("GET /status").headers().firstValue("WWW-Authenticate").isPresent());
  }

  @Test
  void anAdministratorCannotMakePeerCalls() {
    for (MethodDescriptor<?, ?> method : NodeGrpc.getServiceDescriptor().getMethods()) {
      assertEquals("PERMISSION_DENIED", admin().call(method, "").code(), method.toString());
    }
    // The denials of other tests may have used up the audit log's rate limit.
    await()
        .until(() -> {
          admin().call(NodeGrpc.getHelloMethod(), "");
          return !audited(
                  leaderNode(),
                  "event=denied",
                  "user=admin",
                  "action=quorate.internal.v1.Node/Hello")
              .isEmpty();
        });
  }

  @Test
  void aMirrorCertificateIsNeverAUser() throws Exception {
    var authority = cluster.security().certificates().authority();
    var certificate =
        authority.issueMirror(
            "admin", List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(1)));
    TestClient mirror = TestClient.connect(cluster, leaderNode(), certificate);
    for (var service : PROTECTED_SERVICES) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        assertEquals("UNAUTHENTICATED", mirror.call(method, "").code(), method.toString());
      }
    }
    var asAdmin = new Metadata();
    asAdmin.put(
        Metadata.Key.of("quorate-caller-bin", Metadata.BINARY_BYTE_MARSHALLER),
        DelegatedCaller.newBuilder().setUser("admin").build().toByteArray());
    assertEquals(
        "UNAUTHENTICATED",
        mirror.open(AuthGrpc.getWhoAmIMethod(), asAdmin).send("").finish().code());
    assertEquals("OK", mirror.call(LogShippingGrpc.getStatusMethod(), "").code());
  }

  @Test
  void onlyANodeCanActOnBehalfOfAUser() throws Exception {
    var header = Metadata.Key.of("quorate-caller-bin", Metadata.BINARY_BYTE_MARSHALLER);
    Supplier<Metadata> asAdmin =
        () -> {
          var headers = new Metadata();
          headers.put(header, DelegatedCaller.newBuilder().setUser("admin").build().toByteArray());
          return headers;
        };
    var method = AuthGrpc.getWhoAmIMethod();
    assertEquals("UNAUTHENTICATED", leader().open(method, asAdmin.get()).send("").finish().code());
    TestClient bob = leader().with(createUser("bob"));
    assertEquals(
        "bob",
        bob.open(method, asAdmin.get()).send("").finish().first(WhoAmIReply.class).getName());
    TestClient node = TestClient.connectAs(cluster, leaderNode(), "n1");
    assertEquals(
        "admin",
        node.open(method, asAdmin.get()).send("").finish().first(WhoAmIReply.class).getName());
    assertEquals("node", node.call(method, "").first(WhoAmIReply.class).getMethod());
    assertEquals("OK", node.call(AuthGrpc.getGetPolicyMethod(), "").code());
  }

  @Test
  void leasesAndSessionsOfOtherUsersStayHiddenThroughForwarding() {
    TestClient owner = follower().with(user(Set.of(Need.READ_KEYS, Need.WRITE_KEYS)));
    TestClient other = follower().with(user(Set.of(Need.WRITE_KEYS)));
    storeCanaries();
    String lease = lease(owner);
    String session = session(owner);
    String write = "session_id: " + session + " sequence: 1 operation { put { key: 'a/k' %s } }";
    String resolve = "operation { resolve { session_id: " + session + " sequence: 1 } }";
    var method = KvGrpc.getWriteMethod();
    assertTrue(
        owner.call(method, write.formatted("return_previous: true")).text().contains(CANARY));

    for (String attempt :
        List.of(
            write.formatted(""),
            resolve,
            "operation { lease_keep_alive { lease_id: " + lease + " } }",
            "operation { put { key: 'a/k' lease_id: " + lease + " } }")) {
      Result result = other.call(method, attempt);
      assertTrue(Set.of("SESSION_EXPIRED", "NOT_FOUND").contains(result.code()), result.text());
      assertFalse(result.text().contains(CANARY), result.text());
    }
    other.call(method, "operation { lease_revoke { lease_id: " + lease + " } }");
    other.call(method, "operation { close_session { session_id: " + session + " } }");
    assertFalse(read(other, "lease_get { lease_id: " + lease + " }").getLease().getFound());
    assertFalse(read(other, "lease_list {}").toString().contains(lease));
    assertTrue(read(owner, "lease_get { lease_id: " + lease + " }").getLease().getFound());
    assertTrue(owner.call(method, resolve).text().contains(CANARY));

    // The denials of other tests may have used up the audit log's rate limit.
    String message = "message=%s %s does not belong to the caller";
    await()
        .until(() -> {
          other.call(method, resolve);
          read(other, "lease_get { lease_id: " + lease + " }");
          return !audited(leaderNode(), message.formatted("session", session)).isEmpty()
              && !audited(followerNode(), message.formatted("lease", lease)).isEmpty();
        });
  }

  @Test
  void aPageTokenDoesNotReachOutsideTheCallersRange() {
    storeCanaries();
    write(admin(), "put { key: 'a/0' }");
    ByteString stolen =
        read(admin(), "scan { start: 'a/' limit: 1 snapshot: true }").getScan().getNextPage();
    write(admin(), "put { key: 'other/l' }");
    String range = "start: 'other/' end: 'other0'";
    TestClient client = leader().with(user(Set.of()));
    ByteString own =
        read(client, "scan { " + range + " limit: 1 snapshot: true }").getScan().getNextPage();
    ByteString moved =
        own.substring(0, own.size() - "other/l".length()).concat(ByteString.copyFromUtf8("a/"));
    for (ByteString token : List.of(stolen, moved)) {
      String page = " page: '" + TextFormat.escapeBytes(token) + "' }";
      assertEquals(
          "INVALID_ARGUMENT", client.call(KvGrpc.getReadMethod(), "scan { " + range + page).code());
      assertEquals(
          "PERMISSION_DENIED",
          client.call(KvGrpc.getReadMethod(), "scan { start: 'a/'" + page).code());
    }
  }

  @Test
  void httpAdministrationIsAuditedWithoutSecrets() throws Exception {
    String created = admin().send("POST /v1/auth/tokens {'user':'admin'}").body();
    String secret = new ObjectMapper().readTree(created).get("secret").asText();
    String fields = "{'repository':'s3://u:password@b','backup':'b','term':1,'index':1}";
    assertEquals("NOT_FOUND", admin().request("PUT /v1/nodes/n9/staged-backup " + fields).code());
    ClusterNode member = admin().node();
    awaitAudit(member, "action=POST /v1/auth/tokens", "user=admin", "result=OK");
    awaitAudit(member, "action=PUT /v1/nodes/{node}/staged-backup", "result=NOT_FOUND");
    String log = audit(member).toString();
    assertFalse(log.contains(secret) || log.contains("password@"));
  }

  @Test
  void aRequestForAnotherMembersRollbacksIsForwardedAsItsCaller() throws Exception {
    TestClient client = Objects.requireNonNull(admins.get(followerNode()));
    ClusterNode owner = leaderNode();
    assertEquals("OK", client.request("GET /v1/nodes/" + owner.name() + "/rollbacks").code());
    awaitAudit(client.node(), "action=GET /v1/nodes/{node}/rollbacks", "user=admin");
    awaitAudit(owner, "action=quorate.v1.Cluster/ListRollbacks", "user=admin");
  }

  @Test
  void idempotencyKeysBelongToTheirUserThroughForwarding() {
    String write = "idempotency_key { key: 'shared' } operation { put { key: 'a/once' } }";
    BearerToken first = user(Set.of(Need.WRITE_KEYS));
    BearerToken second = user(Set.of(Need.READ_KEYS, Need.WRITE_KEYS));
    List<Boolean> duplicates =
        Stream.of(follower().with(first), follower().with(second), leader().with(first))
            .map(client -> client.call(KvGrpc.getWriteMethod(), write).first(WriteReply.class))
            .map(WriteReply::getDuplicate)
            .toList();
    assertEquals(List.of(false, false, true), duplicates);
  }

  @Test
  void listsOnlyCollectionsWithAGrant() throws Exception {
    String listed =
        leader().with(user(Set.of(Need.WRITE_DOCUMENTS))).send("GET /v1/collections").body();
    assertTrue(listed.contains("docs") && !listed.contains(CANARY), listed);
  }

  @Test
  void onlyAClusterAdministratorSeesTheUrlOfAnEmbedder() throws Exception {
    String embedder = "embedder { url: 'http://127.0.0.1:1/v1?key=secret' }";
    write(
        admin(), "create_collection { collection { name: 'hid' dimension: 1 " + embedder + " } }");
    TestClient owner = follower().with(createUser("olga", "permission: ADMIN collection: 'hid'"));
    String session = session(owner);
    String alter = "sequence: 1 operation { alter_collection { name: 'hid' add_indexes: 'n' } }";
    var method = KvGrpc.getWriteMethod();

    assertTrue(admin().send("GET /v1/collections/hid").body().contains("key=secret"));
    for (Result result :
        List.of(
            owner.request("GET /v1/collections/hid"),
            owner.call(KvGrpc.getReadMethod(), "list_collections {}"),
            owner.call(KvGrpc.getReadMethod(), "scan { collection: 'hid' }"),
            owner.request("PUT /v1/collections/hid/documents/d {'text':'a'}"),
            owner.call(method, "session_id: " + session + " " + alter),
            owner.call(method, "operation { resolve { session_id: " + session + " sequence: 1 } }"),
            owner.call(method, "operation { drop_collection { name: 'hid' } }"))) {
      assertTrue(result.code().matches("OK|EMBEDDER_FAILED"), result.text());
      assertFalse(result.text().contains("secret"), result.text());
    }
    assertFalse(audit(leaderNode()).toString().contains("key=secret"));
  }

  @Test
  void revocationClosesOpenStreamsAndDelayedCalls() {
    BearerToken token = createUser("carol", Need.ADMIN_CLUSTER.grant);
    TestClient client = follower().with(token);
    var delayed =
        client
            .open(AuthGrpc.getChangePolicyMethod(), new Metadata())
            .send("change { create_user { name: 'late' } }");
    var stream = client.open(KvGrpc.getStreamMethod(), new Metadata());
    await().until(() -> !stream.messages.isEmpty());

    change("revoke_token: '" + token.id() + "'");

    Result closed = stream.awaitEnd();
    assertEquals("UNAUTHENTICATED", closed.code());
    assertEquals(Outcome.UNKNOWN, closed.error().getOutcome(), "writes may have been in flight");
    assertEquals("UNAUTHENTICATED", delayed.finish().code());
  }

  @Test
  void anOpenWatchEndsWhenItsPermissionIsRevokedAndSeesNoLaterWrite() {
    TestClient client = follower().with(createUser("wanda", Need.READ_KEYS.grant));
    var busy = client.open(WatchGrpc.getWatchMethod(), new Metadata()).send("prefix: 'a/'");
    var idle = client.open(WatchGrpc.getWatchMethod(), new Metadata()).send("key: 'a/idle'");
    busy.call.halfClose();
    idle.call.halfClose();
    await().until(() -> !busy.messages.isEmpty() && !idle.messages.isEmpty());
    write(admin(), "put { key: 'a/watched' value: 'before' }");
    await().until(() -> busy.messages.toString().contains("before"));

    change("revoke_role { user: 'wanda' role: 'wanda' }");
    write(admin(), "put { key: 'a/watched' value: 'afterward' }");

    assertEquals("PERMISSION_DENIED", busy.awaitEnd().code());
    assertFalse(busy.awaitEnd().text().contains("afterward"));
    assertEquals("PERMISSION_DENIED", idle.awaitEnd().code());
  }

  @Test
  void aDeniedRequestDoesNotAffectTheOthersInItsFrame() {
    String put = "requests { id: %d write { operation { put { key: '%s' } } } } ";
    Result result =
        follower()
            .with(user(Set.of(Need.WRITE_KEYS)))
            .call(
                KvGrpc.getStreamMethod(),
                put.formatted(1, "a/1") + put.formatted(2, "b/2") + put.formatted(3, "a/3"));
    assertEquals(
        Map.of(1L, true, 2L, false, 3L, true),
        result.messages().stream()
            .flatMap(frame -> ((ServerFrame) frame).getRepliesList().stream())
            .collect(Collectors.toMap(reply -> reply.getId(), reply -> reply.hasWrite())));
  }

  @Test
  void limitsConcurrentCallsAndTheRequestRate() throws Exception {
    TestClient client = follower().with(createUser("dave", Need.WRITE_KEYS.grant));
    String put = "operation { put { key: 'a/1' } }";
    change("set_limits { name: 'dave' limits { max_streams: 1 } }");
    var stream = client.open(KvGrpc.getStreamMethod(), new Metadata());
    await().until(() -> !stream.messages.isEmpty());
    Result rejected = client.call(KvGrpc.getWriteMethod(), put);
    assertEquals("OVERLOADED", rejected.code());
    assertTrue(rejected.error().getRetryAfterMs() > 0);
    var response = client.send("GET /");
    assertEquals(429, response.statusCode());
    assertEquals("1", response.headers().firstValue("Retry-After").orElseThrow());
    stream.finish();
    assertEquals("OK", client.call(KvGrpc.getWriteMethod(), put).code());

    change("set_limits { name: 'dave' limits { requests_per_second: 1 } }");
    Result burst =
        client.call(KvGrpc.getStreamMethod(), ("requests { write { " + put + " } } ").repeat(20));
    assertEquals("OVERLOADED", burst.code());
    assertTrue(burst.text().contains("acknowledged_by"), burst.text());
    assertTrue(
        connection(admins, client.node())
            .send("GET /metrics")
            .body()
            .matches("(?s).*quorate_auth_denials_total\\{[^}]*user_limit[^}]*} [1-9].*"));
  }

  @Test
  void aPromotionTransfersLeadershipInTheCallersName() throws Exception {
    BearerToken token = createUser("promoter", Need.ADMIN_CLUSTER.grant);
    ClusterNode leader = leaderNode();
    assertEquals("OK", follower().with(token).request("POST /replication/promote {}").code());
    awaitLeader();
    awaitAudit(leader, "action=quorate.v1.Cluster/TransferLeadership", "user=promoter");
  }

  @Test
  void theJavaClientRecognizesTheHttpsPort() {
    ClusterNode node = leaderNode();
    try (var client =
        node.clientBuilder()
            .endpoints("https://" + node.http())
            .timeout(Duration.ofMillis(500))
            .build()) {
      await()
          .untilAsserted(() -> {
            var failure = assertThrows(QuorateException.class, () -> client.kv().get("k"));
            assertTrue(failure.toString().contains("is the HTTP port"), failure::toString);
          });
    }
  }

  @Test
  void auditsActionsOnBothNodesWithoutSecrets() throws Exception {
    BearerToken token = createUser("erin", Need.ADMIN_CLUSTER.grant);
    ClusterNode entry = followerNode();
    ClusterNode leader = leaderNode();
    TestClient erin = follower().with(token);
    // A node would not forward the call if it believed that a peer had already forwarded it.
    var claim = new Metadata();
    claim.put(
        Metadata.Key.of("quorate-caller-bin", Metadata.BINARY_BYTE_MARSHALLER),
        DelegatedCaller.newBuilder()
            .setUser("mallory")
            .setClientName("mallory")
            .setAddress("mallory:1")
            .build()
            .toByteArray());
    assertEquals(
        "OK",
        erin.open(ClusterGrpc.getTransferLeadershipMethod(), claim)
            .send("node: '" + entry.name() + "'")
            .finish()
            .code());
    awaitLeader();
    erin.send("POST /replication/mode {'mode':''}");
    erin.send("PUT /v1/collections/audited {}");

    String action = "action=quorate.v1.Cluster/TransferLeadership";
    JsonNode called =
        awaitAudit(
            entry, "event=admin", action, "user=erin", "token_id=" + token.id(), "result=OK");
    JsonNode forwarded = awaitAudit(leader, action, "user=erin", "forwarded_by=" + entry.name());
    assertEquals(entry.name(), called.at("/parameters/node").asText());
    assertFalse(called.has("forwarded_by"), "a client cannot claim to be a peer");
    assertEquals(called.get("address"), forwarded.get("address"));
    awaitAudit(
        entry,
        "action=POST /replication/mode",
        "user=erin",
        "result=INVALID_ARGUMENT",
        "outcome=NOT_APPLIED");
    awaitAudit(entry, "action=create_collection", "user=erin", "result=OK");
    await()
        .until(() ->
            admin()
                .call(ClusterGrpc.getElectionsMethod(), "")
                .text()
                .contains("requested by erin at 127."));
    for (ClusterNode member : cluster.nodes()) {
      String log = audit(member).toString();
      for (String secret : List.of("qt_", "hash", "mallory")) {
        assertFalse(log.contains(secret), secret);
      }
    }
  }

  /** Waits for exactly one audit record that has all fields, which are given as NAME=VALUE. */
  private static JsonNode awaitAudit(ClusterNode member, String... fields) {
    return await().until(() -> audited(member, fields), records -> records.size() == 1).getFirst();
  }

  private static List<JsonNode> audited(ClusterNode member, String... fields) throws IOException {
    return audit(member).stream()
        .filter(record ->
            Stream.of(fields)
                .map(field -> field.split("=", 2))
                .allMatch(field -> record.path(field[0]).asText().equals(field[1])))
        .toList();
  }

  private static Result send(TestClient client, Case test, String request) throws Exception {
    MethodDescriptor<?, ?> method = test.method();
    return method == null ? client.request(request) : client.call(method, request);
  }

  /** Creates what the placeholders of a request refer to, and returns the complete request. */
  private String fillIn(Case test, TestClient target) {
    TestClient admin = connection(admins, target.node());
    Supplier<TestClient> owner = () -> leader().with(user(test.needs()));
    Supplier<String> group =
        () -> admin.call(ClusterGrpc.getStatusMethod(), "").first(ClusterStatus.class).getGroupId();
    Map<String, Supplier<String>> values =
        Map.of(
            "$LEASE", () -> lease(owner.get()),
            "$NEW", () -> "new" + NAMES.getAndIncrement(),
            "$OLD",
                () ->
                    write(
                            admin,
                            "create_collection { collection { name: 'new"
                                + NAMES.getAndIncrement()
                                + "' } }")
                        .getCollection()
                        .getCollection()
                        .getName(),
            "$GROUP", group,
            "$SNAPSHOT",
                () ->
                    admin
                        .call(
                            SnapshotsGrpc.getOpenMethod(),
                            "reader_id: 'test' group_id: '" + group.get() + "'")
                        .first(SnapshotManifest.class)
                        .getSnapshotId());
    String request = test.request();
    for (var value : values.entrySet()) {
      if (request.contains(value.getKey())) {
        request = request.replace(value.getKey(), value.getValue().get());
      }
    }
    return request;
  }

  private void storeCanaries() {
    write(
        admin(),
        """
        transaction {
          then { put { key: 'a/k' value: 'canary' } }
          then { put_documents { collection: 'docs' documents {
            id: 'd' vector: 1 vector: 0 metadata { fields { name: 'text' value { text: 'canary' } } }
          } } }
        }
        """);
  }

  /** Describes everything that a request could change. */
  private String state() {
    return List.of(
            // The remaining time to live changes without any request.
            read(admin(), "scan {}").getScan().getKvsList().stream()
                .map(kv -> kv.toBuilder().clearTtlMs().build())
                .toList(),
            read(admin(), "query_documents { collection: 'docs' }").getDocuments(),
            read(admin(), "list_collections {}").getCollections().getCollectionsList().stream()
                .map(collection -> collection.getName())
                .toList(),
            read(admin(), "lease_list {}").getLeases().getLeasesList().stream()
                .map(lease -> lease.getLeaseId())
                .toList(),
            admin().call(AuthGrpc.getGetPolicyMethod(), "").messages(),
            leaderNode().server().status().getTerm())
        .toString();
  }

  /** Returns a user who has every permission except one, and is no administrator. */
  private BearerToken userWithout(Need missing) {
    return user(EnumSet.complementOf(EnumSet.of(missing, Need.ADMIN_CLUSTER)));
  }

  private BearerToken user(Set<Need> needs) {
    return users.computeIfAbsent(
        needs,
        _ ->
            createUser(
                "user" + NAMES.getAndIncrement(),
                needs.stream().map(need -> need.grant).toArray(String[]::new)));
  }

  /** Creates a user who has these grants and may read the keys that start with "other/". */
  private BearerToken createUser(String name, String... grants) {
    change(
        Stream.concat(Stream.of(grants), Stream.of("permission: READ key_prefix: 'other/'"))
            .map(grant -> "grants { " + grant + " }")
            .collect(Collectors.joining(" ", "create_role { name: '" + name + "' ", " }")));
    change("create_user { name: '%s' roles: '%s' }".formatted(name, name));
    BearerToken token = BearerToken.generate();
    change(
        "create_token { id: '%s' user: '%s' hash: '%s' }"
            .formatted(token.id(), name, TextFormat.escapeBytes(token.hash())));
    return token;
  }

  /** Changes the policy through the follower, which replies once both nodes have applied it. */
  private void change(String change) {
    connection(admins, followerNode())
        .call(AuthGrpc.getChangePolicyMethod(), "change { " + change + " }")
        .first(ChangePolicyReply.class);
  }

  private static String lease(TestClient owner) {
    return Long.toUnsignedString(
        write(owner, "lease_grant { ttl_ms: 600000 }").getLease().getLeaseId());
  }

  private static String session(TestClient owner) {
    return Long.toUnsignedString(write(owner, "open_session {}").getSession().getSessionId());
  }

  private static OperationResult write(TestClient client, String operation) {
    return client
        .call(KvGrpc.getWriteMethod(), "operation { " + operation + " }")
        .first(WriteReply.class)
        .getResult();
  }

  private static ReadReply read(TestClient client, String read) {
    return client.call(KvGrpc.getReadMethod(), read).first(ReadReply.class);
  }

  private void awaitLeader() {
    await().until(() -> members(true).count() == 1);
    cluster.nodes().forEach(ClusterNode::awaitReady);
  }

  /** Avoids the network calls of {@link Cluster#leader}, because every request needs the roles. */
  private Stream<ClusterNode> members(boolean leading) {
    return cluster.nodes().stream()
        .filter(member -> member.server().status().getRole().equals("leader") == leading);
  }

  private ClusterNode leaderNode() {
    return members(true).findFirst().orElseThrow();
  }

  private ClusterNode followerNode() {
    return members(false).findFirst().orElseThrow();
  }

  private TestClient admin() {
    return connection(admins, leaderNode());
  }

  private TestClient leader() {
    return connection(anonymous, leaderNode());
  }

  private TestClient follower() {
    return connection(anonymous, followerNode());
  }

  private static TestClient connection(Map<ClusterNode, TestClient> clients, ClusterNode member) {
    return Objects.requireNonNull(clients.get(member));
  }
}
