package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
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
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.tls.BearerToken;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/** Tests the Auth service on nodes that run in this process. */
class AuthServiceIT {
  private static final AuthChange.Builder ENABLE = AuthChange.newBuilder().setSetEnabled(true);

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Cluster cluster =
      clusters.create(
          Cluster.named("auth")
              .inProcess()
              .nodes(1)
              .primary("async")
              .tls()
              .set("auth.required", "false")
              .set("membership.bootstrap_delay", "0s"));

  @Test
  void enablingRequiresTlsOnEveryConnection() {
    cluster.set("tls.mode", "prefer");
    cluster.start("n1");
    AuthBlockingStub admin = connect(cluster.node(1), "admin");
    Error error = assertFails(ErrorCode.REFUSED, () -> change(admin, ENABLE));
    assertTrue(error.getMessage().contains("tls.mode: require"), error.getMessage());
  }

  @Test
  void aReplicaLearnsThePolicyAndForwardsChanges() {
    cluster.start("n1");
    ClusterNode primary = cluster.node(1);
    AuthBlockingStub admin = connect(primary, "admin");
    change(admin, createUser("alice"));
    assertFails(ErrorCode.REFUSED, () -> change(connect(primary, "alice"), ENABLE));
    change(admin, ENABLE);
    assertTrue(primary.server().status().getSecurity().getAuthEnforced());

    ClusterNode replica =
        cluster.addNode(
            "n2", "replication.role=replica", "replication.primary_address=" + primary.address());
    cluster.start("n2");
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
    cluster.stop("n2");
    assertFails(
        ErrorCode.PERMISSION_DENIED,
        () -> change(admin, AuthChange.newBuilder().setSetEnabled(false)));
  }

  private static AuthChange.Builder createUser(String name) {
    return AuthChange.newBuilder().setCreateUser(AuthUser.newBuilder().setName(name));
  }

  private static void change(AuthBlockingStub stub, AuthChange.Builder change) {
    var request = ChangePolicyRequest.newBuilder().setChange(change);
    assertTrue(
        stub.withDeadlineAfter(Duration.ofSeconds(30)).changePolicy(request.build()).getIndex()
            > 0);
  }

  private static AuthPolicy policy(AuthBlockingStub stub) {
    return stub.withDeadlineAfter(Duration.ofSeconds(30))
        .getPolicy(GetPolicyRequest.getDefaultInstance());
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

  private AuthBlockingStub connect(ClusterNode node, String user) {
    ManagedChannel channel = cluster.connect(node, cluster.security().issueClient(user));
    return AuthGrpc.newBlockingStub(channel).withDeadlineAfter(2, TimeUnit.MINUTES);
  }
}
