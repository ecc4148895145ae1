package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.AuthGrpc.AuthBlockingStub;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GetPolicyRequest;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WhoAmIRequest;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.tls.BearerToken;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Auth service on nodes that run in this process. */
class AuthServiceTest {
  private static final AuthChange.Builder ENABLE = AuthChange.newBuilder().setSetEnabled(true);

  private final Instant expires = Instant.now().plus(Duration.ofDays(90));
  private final CertificateAuthority ca = CertificateAuthority.create("test", expires);
  private final CloseableStack resources = new CloseableStack();

  @TempDir Path directory;

  @AfterEach
  void close() {
    resources.close();
  }

  @Test
  void enablingRequiresTlsOnEveryConnection() throws Exception {
    NodeConfig config = config("a", Map.of("replication.role", "primary", "tls.mode", "prefer"));
    start(config);
    AuthBlockingStub admin = connect(config, "admin");
    Error error = assertFails(ErrorCode.REFUSED, () -> change(admin, ENABLE));
    assertTrue(error.getMessage().contains("tls.mode: require"), error.getMessage());
  }

  @Test
  void aReplicaLearnsThePolicyAndForwardsChanges() throws Exception {
    NodeConfig primary = config("a", Map.of("replication.role", "primary"));
    Node primaryNode = start(primary);
    AuthBlockingStub admin = connect(primary, "admin");
    change(admin, createUser("alice"));
    assertFails(ErrorCode.REFUSED, () -> change(connect(primary, "alice"), ENABLE));
    change(admin, ENABLE);
    assertTrue(primaryNode.status().getSecurity().getAuthEnforced());

    NodeConfig replica =
        config(
            "b",
            Map.of(
                "replication.role",
                "replica",
                "replication.primary_address",
                "127.0.0.1:" + primary.get(NetworkSettings.GRPC_PORT)));
    Node replicaNode = start(replica);
    AuthBlockingStub viaReplica = connect(replica, "admin");
    assertFails(ErrorCode.PERMISSION_DENIED, () -> policy(connect(replica, "alice")));
    assertFails(ErrorCode.ALREADY_EXISTS, () -> change(viaReplica, createUser("alice")));
    assertFails(ErrorCode.INVALID_ARGUMENT, () -> change(viaReplica, createUser("")));
    change(viaReplica, AuthChange.newBuilder().setSetEnabled(false));
    change(viaReplica, ENABLE);
    change(viaReplica, createUser("bob"));
    assertEquals(
        "bob", connect(replica, "bob").whoAmI(WhoAmIRequest.getDefaultInstance()).getName());

    BearerToken token = BearerToken.generate();
    var stored =
        AuthToken.newBuilder()
            .setId(token.id())
            .setUser("bob")
            .setHash(ByteString.copyFrom(token.hash()));
    change(admin, AuthChange.newBuilder().setCreateToken(stored));
    AuthToken listed = policy(viaReplica).getTokens(0);
    assertEquals(stored.clearHash().build(), listed.toBuilder().clearCreatedMs().build());

    // Even in async mode, a change needs a majority.
    replicaNode.close();
    assertFails(
        ErrorCode.PERMISSION_DENIED,
        () -> change(admin, AuthChange.newBuilder().setSetEnabled(false)));
  }

  private static AuthChange.Builder createUser(String name) {
    return AuthChange.newBuilder().setCreateUser(AuthUser.newBuilder().setName(name));
  }

  private static void change(AuthBlockingStub stub, AuthChange.Builder change) {
    var request = ChangePolicyRequest.newBuilder().setChange(change).setTimeoutMs(30_000);
    assertTrue(stub.changePolicy(request.build()).getIndex() > 0);
  }

  private static AuthPolicy policy(AuthBlockingStub stub) {
    return stub.getPolicy(GetPolicyRequest.newBuilder().setTimeoutMs(30_000).build());
  }

  private static Error errorOf(Executable call) {
    return GrpcErrorMapper.fromStatus(assertThrows(StatusRuntimeException.class, call)).error();
  }

  @CanIgnoreReturnValue
  private static Error assertFails(ErrorCode code, Executable call) {
    Error error = errorOf(call);
    assertEquals(code, error.getCode(), error::toString);
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    return error;
  }

  private Node start(NodeConfig config) throws IOException, InterruptedException {
    Node node = resources.add(new Node(config));
    node.start();
    Awaitility.await()
        .dontCatchUncaughtExceptions()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertEquals(Optional.empty(), node.notReadyReason()));
    return node;
  }

  private AuthBlockingStub connect(NodeConfig node, String user) {
    var credentials =
        TlsChannelCredentials.newBuilder()
            .trustManager(ca.anchors().trustManager())
            .keyManager(ca.issueClient(user, expires).keyManager())
            .build();
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", node.get(NetworkSettings.GRPC_PORT), credentials)
            .build();
    resources.add(channel::shutdownNow);
    return AuthGrpc.newBlockingStub(channel).withDeadlineAfter(2, TimeUnit.MINUTES);
  }

  private NodeConfig config(String name, Map<String, String> overrides) throws IOException {
    Path certificate = directory.resolve(name + ".pem");
    Path key = directory.resolve(name + "-key.pem");
    Path root = directory.resolve(name + "-ca.pem");
    ca.issueNode(name, List.of("127.0.0.1"), expires).write(certificate, key);
    Files.writeString(root, Pem.encode(ca.root().chain()));
    var settings = new HashMap<>(overrides);
    settings.put("node.name", name);
    settings.put("node.data_dir", directory.resolve(name).toString());
    settings.put("advertise_host", "127.0.0.1");
    settings.put("replication.mode", "async");
    settings.put("membership.bootstrap_delay", "0s");
    settings.put("election.warm_up", "false");
    settings.put("tls.cert_path", certificate.toString());
    settings.put("tls.key_path", key.toString());
    settings.put("tls.ca_path", root.toString());
    settings.put("listen.grpc_port", Integer.toString(TestPorts.next()));
    settings.put("listen.raft_port", Integer.toString(TestPorts.next()));
    settings.put("listen.http_port", Integer.toString(TestPorts.next()));
    return NodeConfig.load(null, Map.of(), settings);
  }
}
