package io.quorate.e2e.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.TextFormat;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.ClientKey;
import io.quorate.tls.BearerToken;
import java.io.ByteArrayOutputStream;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that overload, lease renewals and revocation have the same effect on every transport. */
@ParameterizedClass
@EnumSource(AdmissionIT.Transport.class)
@Timeout(60)
class AdmissionIT {
  enum Transport {
    GRPC_STREAM,
    GRPC_UNARY,
    HTTP,
    ETCD_GRPC,
    ETCD_GATEWAY
  }

  /** What a call has received so far, in the words of the native API or of etcd's. */
  private enum Response {
    OVERLOADED("OVERLOADED|too many requests"),
    UNAUTHENTICATED("UNAUTHENTICATED|invalid auth token"),
    PERMISSION_DENIED("PERMISSION_DENIED|permission denied"),
    OK("revision|cursor|ttl_ms|TTL|fencing_token"),
    NONE("");

    private final Pattern pattern;

    Response(String regex) {
      pattern = Pattern.compile(regex);
    }

    static Response of(String text) {
      return Stream.of(values()).filter(it -> it.pattern.matcher(text).find()).findFirst().get();
    }
  }

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("admission").inProcess().nodes(1).tls().set("etcd.enabled", "true"));

  private static final AtomicInteger NAMES = new AtomicInteger();

  /** The tests share one client for each cluster, because TLS handshakes are slow. */
  private static final Map<Cluster, TestClient> ADMINS = new HashMap<>();

  private static final Map<Cluster, ManagedChannel> ETCD_CHANNELS = new HashMap<>();

  private final Cluster cluster = SHARED.get();
  private final List<AutoCloseable> open = new ArrayList<>();

  /** The name of this test's user, of that user's role, and of the key and lock that it uses. */
  private final String name = "user" + NAMES.getAndIncrement();

  private final String base64Name = Base64.getEncoder().encodeToString(name.getBytes(UTF_8));
  private final BearerToken token = BearerToken.generate();
  private TestClient admin;
  private TestClient user;

  @Parameter Transport transport = Transport.HTTP;

  @BeforeEach
  void createUser() throws Exception {
    if (!ADMINS.containsKey(cluster)) {
      ADMINS.put(cluster, TestClient.connectAs(cluster, cluster.node(1), "admin"));
      var certificate = cluster.security().certificates().read("admin");
      ETCD_CHANNELS.put(cluster, cluster.connect(cluster.node(1).etcd(), certificate));
    }
    admin = Objects.requireNonNull(ADMINS.get(cluster));
    user = admin.with(token);
    change(
        "create_role { name: 'NAME' grants { permission: READ key_prefix: 'NAME' }"
            + " grants { permission: WRITE key_prefix: 'NAME' } }");
    change("create_user { name: 'NAME' roles: 'NAME' }");
    change(
        "create_token { id: '%s' user: 'NAME' hash: '%s' }"
            .formatted(token.id(), TextFormat.escapeBytes(token.hash())));
  }

  @AfterEach
  void endCalls() throws Exception {
    for (AutoCloseable call : open) {
      call.close();
    }
  }

  @Test
  void aClientThatHasUsedUpItsMemoryIsRefusedButKeepsItsLease() {
    long lease = lease(user);
    // Take five sixths of the memory, which includes the whole allowance for small requests.
    for (long bytes = 0; bytes < Runtime.getRuntime().maxMemory() / 4 * 5 / 6; bytes += 16 << 10) {
      var memory = ProcessResources.ofThisProcess().requests().open(ClientKey.of(name, ""));
      open.add(memory);
      memory.resize(16 << 10);
    }

    expect(Response.OVERLOADED, put(user));
    expect(Response.OK, put(admin));
    expect(Response.OK, renew(lease));
  }

  @Test
  void aUserAtTheLimitOnCallsIsRefusedUntilOneIsCanceledButCanWatch() {
    change("set_limits { name: 'NAME' limits { max_streams: 1 } }");
    var stream = user.open(KvGrpc.getStreamMethod(), new Metadata());
    await().until(() -> !stream.messages.isEmpty());

    expect(Response.OVERLOADED, put(user));
    expect(Response.OK, watch());

    stream.call.cancel("done", null);
    await().until(() -> firstResponse(put(user)) == Response.OK);
  }

  @Test
  void aUserAboveTheRequestRateIsRefused() {
    change("set_limits { name: 'NAME' limits { requests_per_second: 1 } }");

    expect(Response.OK, put(user));
    await().until(() -> firstResponse(put(user)) == Response.OVERLOADED);
    expect(Response.OK, put(admin));
  }

  @Test
  void revokingATokenEndsItsWatchesAndLockWaits() {
    expect(Response.OK, lock(admin, lease(admin)));
    long lease = lease(user);
    var wait = lock(user, lease);
    await().until(() -> attachedKeys(lease) > 0);
    var watch = watch();
    expect(Response.OK, watch);

    change("revoke_token: '" + token.id() + "'");

    expect(Response.UNAUTHENTICATED, put(user));
    expect(Response.UNAUTHENTICATED, wait);
    assertFalse(wait.get().contains("NOT_APPLIED"), "the lease has joined the lock's queue");
    await().until(() -> Response.of(watch.get()) == Response.UNAUTHENTICATED);
  }

  @Test
  void revokingAPermissionEndsAWatch() {
    var watch = watch();
    expect(Response.OK, watch);

    change("revoke_role { user: 'NAME' role: 'NAME' }");

    expect(Response.PERMISSION_DENIED, put(user));
    await().until(() -> Response.of(watch.get()) == Response.PERMISSION_DENIED);
  }

  private Supplier<String> put(TestClient client) {
    return switch (transport) {
      case GRPC_STREAM, GRPC_UNARY -> write(client, "put { key: 'NAME' }");
      case HTTP -> http(client, "PUT /v1/keys/NAME {'value':''}");
      case ETCD_GRPC -> grpc(client, KVGrpc.getPutMethod(), "key: 'NAME'");
      case ETCD_GATEWAY -> http(client, "POST /v3/kv/put {'key':'" + base64Name + "'}");
    };
  }

  private Supplier<String> renew(long lease) {
    return switch (transport) {
      case GRPC_STREAM, GRPC_UNARY -> write(user, "lease_keep_alive { lease_id: " + lease + " }");
      case HTTP -> http(user, "POST /v1/leases/" + lease + "/keep-alive {}");
      case ETCD_GRPC -> grpc(user, LeaseGrpc.getLeaseKeepAliveMethod(), "ID: " + lease);
      case ETCD_GATEWAY -> http(user, "POST /v3/lease/keepalive {'ID':'" + lease + "'}");
    };
  }

  private Supplier<String> watch() {
    return switch (transport) {
      case GRPC_STREAM, GRPC_UNARY -> grpc(user, WatchGrpc.getWatchMethod(), "key: 'NAME'");
      case HTTP -> http(user, "GET /v1/watch?key=NAME");
      case ETCD_GRPC ->
          grpc(
              user,
              io.quorate.etcd.proto.WatchGrpc.getWatchMethod(),
              "create_request { key: 'NAME' }");
      case ETCD_GATEWAY ->
          http(user, "POST /v3/watch {'create_request':{'key':'" + base64Name + "'}}");
    };
  }

  private Supplier<String> lock(TestClient client, long lease) {
    return switch (transport) {
      case GRPC_STREAM, GRPC_UNARY ->
          grpc(
              client,
              LockGrpc.getAcquireMethod(),
              "name: 'NAME' wait_ms: 60000 lease_id: " + lease);
      case HTTP -> http(client, "PUT /v1/locks/NAME {'wait_ms':60000,'lease_id':'" + lease + "'}");
      case ETCD_GRPC ->
          grpc(
              client,
              io.quorate.etcd.proto.lock.LockGrpc.getLockMethod(),
              "name: 'NAME' lease: " + lease);
      case ETCD_GATEWAY ->
          http(
              client, "POST /v3/lock/lock {'name':'%s','lease':'%d'}".formatted(base64Name, lease));
    };
  }

  private Supplier<String> write(TestClient client, String operation) {
    String write = "operation { " + operation + " }";
    return transport == Transport.GRPC_STREAM
        ? grpc(client, KvGrpc.getStreamMethod(), "requests { write { " + write + " } }")
        : grpc(client, KvGrpc.getWriteMethod(), write);
  }

  /** Starts a call, and returns the supplier of everything that it has received. */
  private Supplier<String> grpc(TestClient client, MethodDescriptor<?, ?> method, String request) {
    boolean etcd = !method.getFullMethodName().startsWith("quorate.");
    var channel = etcd ? ETCD_CHANNELS.get(cluster) : client.channel();
    var call =
        new TestClient(
                client.node(), Objects.requireNonNull(channel), client.http(), client.token())
            .open(method, new Metadata())
            .send(request.replace("NAME", name));
    call.call.halfClose();
    open.add(() -> call.call.cancel("done", null));
    return call::received;
  }

  private Supplier<String> http(TestClient client, String request) {
    var received = new ByteArrayOutputStream();
    var response =
        client
            .http()
            .sendAsync(
                client.build(request.replace("NAME", name)),
                BodyHandlers.ofByteArrayConsumer(bytes -> bytes.ifPresent(received::writeBytes)));
    open.add(() -> response.cancel(true));
    return () -> received.toString(UTF_8);
  }

  private static Response firstResponse(Supplier<String> call) {
    return Response.of(await().until(call::get, text -> Response.of(text) != Response.NONE));
  }

  private static void expect(Response expected, Supplier<String> call) {
    assertEquals(expected, firstResponse(call), () -> "received " + call.get());
  }

  private static long lease(TestClient client) {
    return client
        .call(KvGrpc.getWriteMethod(), "operation { lease_grant { ttl_ms: 600000 } }")
        .first(WriteReply.class)
        .getResult()
        .getLease()
        .getLeaseId();
  }

  private long attachedKeys(long lease) {
    return admin
        .call(KvGrpc.getReadMethod(), "lease_get { lease_id: " + lease + " }")
        .first(ReadReply.class)
        .getLease()
        .getKeys();
  }

  private void change(String change) {
    admin
        .call(AuthGrpc.getChangePolicyMethod(), "change { " + change.replace("NAME", name) + " }")
        .first(ChangePolicyReply.class);
  }
}
