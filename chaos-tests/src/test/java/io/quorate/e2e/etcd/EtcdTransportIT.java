package io.quorate.e2e.etcd;

import static io.quorate.e2e.etcd.EtcdCluster.assertFails;
import static io.quorate.e2e.etcd.EtcdCluster.withMetadata;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Grant;
import io.quorate.client.Permission;
import io.quorate.client.UserLimits;
import io.quorate.etcd.proto.AuthGrpc;
import io.quorate.etcd.proto.AuthStatusRequest;
import io.quorate.etcd.proto.AuthenticateRequest;
import io.quorate.etcd.proto.ClusterGrpc;
import io.quorate.etcd.proto.ElectionGrpc;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.MaintenanceGrpc;
import io.quorate.etcd.proto.MemberListRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.StatusRequest;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.WatchGrpc;
import io.quorate.etcd.proto.lock.LockGrpc;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests how a secured node admits, decodes and refuses the calls of etcd's API. */
class EtcdTransportIT {
  @RegisterExtension
  static final SharedCluster CLUSTER =
      new SharedCluster(EtcdCluster.named("etcd-transport").nodes(1).tls());

  private static final ByteString KEY = ByteString.copyFromUtf8("foo");
  private static final RangeRequest GET = RangeRequest.newBuilder().setKey(KEY).build();

  private final Cluster cluster = CLUSTER.get();
  private final ClusterNode node = cluster.node(1);
  private final Channel anonymous = cluster.connect(node.etcd(), null);
  private final Channel admin =
      cluster.connect(node.etcd(), cluster.security().issueClient("admin"));
  private final HttpClient http = cluster.security().newHttpClient();

  @AfterEach
  void closeClient() {
    http.shutdownNow();
  }

  private HttpRequest.Builder post(String path, String json) {
    return EtcdCluster.post(cluster, node, path, json);
  }

  private String assertReply(int status, String part, HttpRequest.Builder request)
      throws Exception {
    var response = http.send(request.build(), BodyHandlers.ofString());
    assertEquals(status, response.statusCode(), response.body());
    assertTrue(response.body().contains(part.replace('\'', '"')), response.body());
    return response.body();
  }

  @Test
  void bothHttpServersLimitTheNumberOfHeaderFields() throws Exception {
    for (var request :
        List.of(
            post("/v3/kv/range", "{}"),
            HttpRequest.newBuilder(cluster.security().uri(node, "/livez")))) {
      for (int i = 0; i <= 100; i++) {
        request.header("X-" + i, "a");
      }
      assertReply(431, "100 header fields", request);
    }
  }

  private String createUser(String name) {
    var auth = cluster.client().admin().auth();
    auth.createRole(
        name, List.of(Grant.keys(Permission.READ, "foo"), Grant.keys(Permission.WRITE, name)));
    auth.createUser(name, List.of(name));
    return auth.createToken(name, "test").secret();
  }

  @Test
  void everyMethodNeedsCredentialsOrNamesItsReplacement() {
    Set<String> open = new HashSet<>();
    for (var service :
        List.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor())) {
      for (var method : service.getMethods()) {
        String error = errorOfEmptyRequest(method);
        if (!error.equals("INVALID_ARGUMENT: etcdserver: user name is empty")
            && !error.matches("UNIMPLEMENTED: .*`quorate [a-z].*")) {
          open.add(method.getBareMethodName());
        }
      }
    }
    assertEquals(Set.of("Authenticate", "MemberList"), open);
  }

  private <Q> String errorOfEmptyRequest(MethodDescriptor<Q, ?> method) {
    try {
      ClientCalls.blockingUnaryCall(
          anonymous,
          method,
          CallOptions.DEFAULT,
          method.parseRequest(InputStream.nullInputStream()));
      return "";
    } catch (StatusRuntimeException e) {
      return String.valueOf(e.getMessage());
    }
  }

  @Test
  void aTokenIsThePasswordUntilItIsRevoked() throws Exception {
    String token = createUser("ann");
    var auth = AuthGrpc.newBlockingStub(anonymous);
    var login = AuthenticateRequest.newBuilder().setName("ann").setPassword(token);
    assertEquals(token, auth.authenticate(login.build()).getToken());
    assertFails(
        Code.INVALID_ARGUMENT,
        "authentication failed",
        () -> auth.authenticate(login.setName("admin").build()));
    Channel ann = withMetadata(anonymous, "token", token);
    assertTrue(
        AuthGrpc.newBlockingStub(ann)
            .authStatus(AuthStatusRequest.getDefaultInstance())
            .getEnabled());
    assertReply(
        403,
        "permission denied",
        post("/v3/kv/put", "{'key':'Zm9v'}").header("Authorization", token));
    var stream = LeaseGrpc.newBlockingV2Stub(ann).leaseKeepAlive();
    stream.write(LeaseKeepAliveRequest.newBuilder().setID(404).build());
    assertEquals(404, stream.read().getID());

    cluster.client().admin().auth().deleteUser("ann");
    assertFails(Code.UNAUTHENTICATED, "etcdserver: invalid auth token", stream::read);
    assertFails(
        Code.UNAUTHENTICATED,
        "etcdserver: invalid auth token",
        () -> KVGrpc.newBlockingStub(ann).range(GET));
  }

  @Test
  void aRateLimitRejectsCallsButOnlySlowsStreams() throws Exception {
    Channel bob = withMetadata(anonymous, "authorization", createUser("bob"));
    cluster.client().admin().auth().setLimits("bob", UserLimits.DEFAULT.withRequestsPerSecond(2));
    assertFails(
        Code.RESOURCE_EXHAUSTED,
        "etcdserver: too many requests",
        () -> {
          for (int i = 0; i < 1000; i++) {
            KVGrpc.newBlockingStub(bob).range(GET);
          }
        });
    var stream = LeaseGrpc.newBlockingV2Stub(bob).leaseKeepAlive();
    stream.write(LeaseKeepAliveRequest.newBuilder().setID(404).build());
    stream.halfClose();
    assertEquals(404, stream.read().getID());
    assertFalse(stream.hasNext());
  }

  @Test
  void membersAdvertiseOneUrlForBothProtocols() throws Exception {
    Channel user = withMetadata(anonymous, "token", createUser("eve"));
    var linearizable = MemberListRequest.newBuilder().setLinearizable(true).build();
    var member = ClusterGrpc.newBlockingStub(user).memberList(linearizable).getMembers(0);
    assertEquals(node.name(), member.getName());
    assertEquals(List.of("https://" + node.etcd()), member.getClientURLsList());
    assertEquals(
        member.toBuilder().clearName().clearPeerURLs().build(),
        ClusterGrpc.newBlockingStub(anonymous)
            .memberList(MemberListRequest.getDefaultInstance())
            .getMembers(0));
    assertReply(200, "'clientURLs':['https://" + node.etcd(), post("/v3/cluster/member/list", ""));
    var status = MaintenanceGrpc.newBlockingStub(user).status(StatusRequest.getDefaultInstance());
    assertEquals(member.getID(), status.getLeader());
    assertEquals(member.getID(), status.getHeader().getMemberId());
    assertFalse(assertReply(200, "header", post("/v3/maintenance/alarm", "{}")).contains("alarms"));
  }

  @Test
  void concurrentGetsKeepTheirOwnCallersAndValues() throws Exception {
    var large = GET.toBuilder().setKey(ByteString.copyFromUtf8("large")).build();
    var value = ByteString.copyFrom(new byte[300_000]);
    KVGrpc.newBlockingStub(admin)
        .put(PutRequest.newBuilder().setKey(large.getKey()).setValue(value).build());
    var restricted = KVGrpc.newFutureStub(withMetadata(admin, "token", createUser("joe")));
    var denied = restricted.range(large);
    var allowed =
        Stream.generate(() -> KVGrpc.newFutureStub(admin).range(large)).limit(48).toList();
    assertFails(Code.PERMISSION_DENIED, "permission denied", restricted.range(large)::get);
    assertFails(Code.PERMISSION_DENIED, "permission denied", denied::get);
    for (var reply : allowed) {
      assertEquals(value, reply.get().getKvs(0).getValue());
    }
  }

  @Test
  void unknownOptionsAreRejected() throws Exception {
    var kv = KVGrpc.newBlockingStub(admin);
    var nested = TxnRequest.newBuilder();
    nested
        .addFailureBuilder()
        .setRequestRange(
            GET.toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build()));
    assertFails(Code.INVALID_ARGUMENT, "field 99 of RangeRequest", () -> kv.txn(nested.build()));
    assertFails(
        Code.INVALID_ARGUMENT,
        "value 9 of SortOrder",
        () -> kv.range(GET.toBuilder().setSortOrderValue(9).build()));
    assertReply(400, "sort_order", post("/v3/kv/range", "{'key':'Zm9v','sort_order':'UP'}"));
  }

  @Test
  void theGatewayUsesTheJsonOfEtcd() throws Exception {
    assertReply(200, "{'etcdserver':'3.5.30','etcdcluster':'3.5.0'}", post("/version", "").GET());
    assertReply(200, "'health':'true'", post("/health", "").GET());
    assertReply(
        200, "'revision':'", post("/v3alpha/kv/put", "{'key':'Zm9v','value':'YmFy','retry':1}"));
    assertReply(
        200,
        "'value':'YmFy'}],'count':'1'}",
        post("/v3beta/kv/range", "{'key':'Zg==','rangeEnd':'Zw==','limit':'5'}"));
    assertReply(
        400, "{'error':'etcdserver: key is not provided','code':3,", post("/v3/kv/put", ""));
    assertReply(400, "{'error':{'grpc_code':3,'http_code':400,", post("/v3/watch", "{"));
    assertReply(501, "quorate auth role grant", post("/v3/auth/role/grant", "{}"));
    for (String body :
        List.of("[]", "null", "{'key':'!'}", "{'key':1234}", "{'lease':1e99}", "{}{}")) {
      assertReply(400, "quorate: ", post("/v3/kv/put", body));
    }
    assertEquals(
        2,
        assertReply(200, "'ID':'405'}}\n", post("/v3/lease/keepalive", "{'ID':404} {'ID':'405'}"))
            .lines()
            .count());
  }

  @Test
  void pagesNeedTlsAndMetricsAlsoNeedAPermission() throws Exception {
    // This client offers HTTP/2 as well, as Go's does.
    var version = http.send(post("/version", "").GET().build(), BodyHandlers.ofString());
    assertEquals(HttpClient.Version.HTTP_1_1, version.version());
    assertReply(200, "quorate_ready", post("/metrics", "").GET());
    String token = "Bearer " + createUser("max");
    assertReply(
        403, "PERMISSION_DENIED", post("/metrics", "").GET().header("Authorization", token));
    assertReply(200, "ok", post("/readyz", "").GET().header("Authorization", token));

    var plaintext = HttpRequest.newBuilder(URI.create("http://" + node.etcd() + "/version"));
    assertReply(400, "this port requires TLS; use https://\n", plaintext);
    String refusal = EtcdStubs.failure(() -> EtcdStubs.connect(cluster, node).kv().range(GET));
    assertTrue(refusal.contains("this port requires TLS"), refusal);
  }

  @Test
  void otherSitesCannotUseTheGateway() throws Exception {
    assertReply(
        403,
        "cross-origin",
        post("/v3/kv/put", "{'key':'Zm9v'}").header("Origin", "https://example.com"));
    assertReply(501, "POST", post("/v3/lease/grant", "").GET());
  }

  @Test
  void anIdleGatewayWatchEndsWhenItsClientLeaves() throws Exception {
    var watch = post("/v3/watch", "{'create_request':{'key':'aWRsZQ=='}}").build();
    Callable<Boolean> listed = () -> node.httpGet("/v1/cluster/watches").contains("\"idle\"");
    try (var lines = http.send(watch, BodyHandlers.ofLines()).body()) {
      assertTrue(lines.findFirst().orElseThrow().endsWith("\"created\":true}}"));
      await().until(listed);
    }
    await().until(() -> !listed.call());
  }
}
