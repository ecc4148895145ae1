package io.quorate.server.grpc;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.reflect.ClassPath;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.StringValue;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.AuthToken;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Permission;
import io.quorate.server.admin.AdminCall;
import io.quorate.server.admin.AdminCallTable;
import io.quorate.server.admin.AdminForwarder;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.admin.FakeMember;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.concurrent.BlockingWaits;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.TestConfigs;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.AuditLog;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.Rule;
import io.quorate.server.security.TransportSecurity;
import io.quorate.tls.BearerToken;
import java.io.InputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Declares a new administrative call, and serves it on the follower a and the leader b. */
class AdminCallTest {
  private static final MethodDescriptor<StringValue, StringValue> METHOD =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(StringValue.getDefaultInstance()),
              ProtoUtils.marshaller(StringValue.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("test.Greeter/Greet")
          .build();

  /** The entry and its handler, which are all that the call needs. */
  private static final AdminCall<StringValue, StringValue> GREET =
      AdminCall.of(METHOD, Rule.UNCONFIRMED_ADMIN)
          .timeout(Duration.ofHours(1))
          .onLeader(AdminCallTest::greet);

  private static final BearerToken ADMIN = BearerToken.generate();
  private static final BearerToken READER = BearerToken.generate();
  private static final AuthPolicy POLICY =
      AuthPolicy.newBuilder()
          .setEnabled(true)
          .addRoles(role("admin", Permission.ADMIN))
          .addRoles(role("reader", Permission.READ))
          .addUsers(AuthUser.newBuilder().setName("erin").addRoles("admin"))
          .addUsers(AuthUser.newBuilder().setName("bob").addRoles("reader"))
          .addTokens(token("erin", ADMIN))
          .addTokens(token("bob", READER))
          .build();

  private final CloseableStack resources = new CloseableStack();
  private final Map<String, Channel> channels = new HashMap<>();
  private final TestNode follower = new TestNode("a");
  private final TestNode leader = new TestNode("b");

  private static StringValue greet(
      AdminServices.Member member, StringValue request, RequestContext context) {
    String self = member.forwarder().replicator().self();
    return switch (request.getValue()) {
      case "wait" -> {
        BlockingWaits.until(() -> false, context.deadline());
        throw RequestException.timeout(Outcome.NOT_APPLIED, "the greeting took too long");
      }
      case "minutes" -> StringValue.of("" + context.deadline().remaining().toMinutes());
      default -> StringValue.of(self + " greets " + context.caller().requester());
    };
  }

  @BeforeEach
  void start() {
    follower.raft.follow("b", 1);
    leader.raft.lead(1);
    serve("a", follower);
    serve("b", leader);
  }

  @AfterEach
  void stop() {
    resources.close();
  }

  @Test
  void theCallIsForwardedToTheLeaderInItsCallersName() {
    assertEquals("b greets erin at 127.0.0.1", send("b", ADMIN, ""));
    assertEquals("b greets erin at 127.0.0.1", send("a", ADMIN, ""));
  }

  @Test
  void bothNodesCheckTheAccessRule() {
    assertEquals(
        ErrorCode.UNAUTHENTICATED, failure(() -> send("a", BearerToken.generate(), "")).getCode());
    Error denied = failure(() -> send("a", READER, ""));
    assertEquals(ErrorCode.PERMISSION_DENIED, denied.getCode());
    assertEquals("a", denied.getNode());

    leader.policy = POLICY.toBuilder().clearTokens().build();
    Error revoked = failure(() -> send("a", ADMIN, ""));
    assertEquals(ErrorCode.UNAUTHENTICATED, revoked.getCode());
    assertEquals("b", revoked.getNode());
  }

  @Test
  void aForwardedCallIsNotForwardedAgain() {
    leader.raft.follow("a", 2);
    Error error = failure(() -> send("a", ADMIN, ""));
    assertEquals(ErrorCode.NOT_LEADER, error.getCode());
    assertEquals("b", error.getNode());
  }

  @Test
  void aMirrorRefusesTheCall() {
    serve("m", new Mirror());
    assertEquals(ErrorCode.REFUSED, failure(() -> send("m", ADMIN, "")).getCode());
  }

  @Test
  void aCallWithoutADeadlineHasTheEntrysTimeout() {
    assertEquals("59", send("a", ADMIN, "minutes"));
  }

  @Test
  void theLeadersOwnTimeoutArrivesBeforeTheClientsDeadline() {
    var _ = send("a", ADMIN, "");
    var options = CallOptions.DEFAULT.withDeadlineAfter(Duration.ofMillis(1200));
    Error error = failure(() -> send("a", ADMIN, StringValue.of("wait"), options));
    assertEquals("the greeting took too long", error.getMessage());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    assertEquals("b", error.getNode());
  }

  @Test
  void anUnreachableLeaderHasChangedNothing() {
    GrpcServer gone = serve("b", leader);
    gone.stop(Duration.ZERO);
    Error error = failure(() -> send("a", ADMIN, ""));
    assertEquals("the leader at b:0 is unreachable; nothing was changed", error.getMessage());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
  }

  /** A promotion can close a member's group while the member waits for the leader's reply. */
  @Test
  void aFailureAfterTheHandlerReportsThatTheCallWasApplied() {
    var call =
        AdminCall.of(METHOD, Rule.UNCONFIRMED_ADMIN)
            .after((_, _, _) -> {
              throw RequestException.unavailable("b is not serving");
            })
            .onLeader((_, request, _) -> request);
    var context = RequestContext.internal(Deadline.DEFAULT);
    Error error =
        assertThrows(RequestException.class, () -> call.run(leader, call.emptyRequest(), context))
            .error();
    assertEquals(Outcome.APPLIED, error.getOutcome());
    assertEquals("the request was applied, but b is not serving", error.getMessage());
  }

  @Test
  void anUnknownFieldIsRejected() {
    var option =
        UnknownFieldSet.newBuilder()
            .addField(9, UnknownFieldSet.Field.newBuilder().addVarint(1).build());
    var request = StringValue.newBuilder().setUnknownFields(option.build()).build();
    Error error = failure(() -> send("a", ADMIN, request, CallOptions.DEFAULT));
    assertEquals(ErrorCode.INVALID_ARGUMENT, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
  }

  @Test
  void everyAdministrativeRpcHasOneEntryAndItsOwnRequestMessage() {
    List<MethodDescriptor<?, ?>> methods =
        new ArrayList<>(ClusterGrpc.getServiceDescriptor().getMethods());
    methods.addAll(AuthGrpc.getServiceDescriptor().getMethods());
    List<AdminCall<?, ?>> entries = AdminCallTable.all();
    assertEquals(Set.copyOf(methods), entries.stream().map(AdminCall::method).collect(toSet()));
    assertEquals(methods.size(), entries.size());
    assertEquals(methods.size(), entries.stream().map(AdminCall::emptyRequest).distinct().count());
  }

  /** The internal services check the certificate of a node instead. */
  @Test
  void everyRpcOfEveryPublicServiceHasAnAccessRule() throws Exception {
    GrpcServer server =
        start("open", PlaintextServers.create(0, 1 << 20, new GrpcErrorMapper("open")));
    int services = 0;
    for (var type :
        ClassPath.from(KvGrpc.class.getClassLoader()).getTopLevelClasses("io.quorate.proto.v1")) {
      if (type.getName().endsWith("Grpc")) {
        services++;
        var service =
            (ServiceDescriptor) type.load().getMethod("getServiceDescriptor").invoke(null);
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
          assertEquals(Status.Code.DATA_LOSS, reach(server, method), method.getFullMethodName());
        }
      }
    }
    assertNotEquals(0, services);
    assertEquals(Status.Code.PERMISSION_DENIED, reach(server, METHOD));
  }

  /** Calls a method that responds with DATA_LOSS if the server lets the call through. */
  private <Q, A> Status.Code reach(GrpcServer server, MethodDescriptor<Q, A> method) {
    server.add(() ->
        ServerServiceDefinition.builder(Objects.requireNonNull(method.getServiceName()))
            .addMethod(
                method,
                (call, _) -> {
                  call.close(Status.DATA_LOSS, new Metadata());
                  return new ServerCall.Listener<>() {};
                })
            .build());
    Q request = method.parseRequest(InputStream.nullInputStream());
    Executable call =
        () ->
            ClientCalls.blockingUnaryCall(channel("open:0"), method, CallOptions.DEFAULT, request);
    return assertThrows(StatusRuntimeException.class, call).getStatus().getCode();
  }

  @Test
  void aMirrorServesOnlyReportsAndCallsAboutItself() {
    assertEquals(
        Set.of(
            "Status",
            "LocalStatus",
            "Elections",
            "Top",
            "Clients",
            "Watches",
            "MeasureDisk",
            "CompactDisk",
            "ListRollbacks",
            "ReadRollback",
            "RecordReplayWrites",
            "MarkReplayed",
            "PromoteMirror",
            "WhoAmI",
            "GetPolicy"),
        AdminCallTable.all().stream()
            .filter(this::reachesItsHandlerOnAMirror)
            .map(call -> call.method().getBareMethodName())
            .collect(toSet()));
  }

  private <Q extends Message, A extends Message> boolean reachesItsHandlerOnAMirror(
      AdminCall<Q, A> call) {
    try {
      var _ =
          call.run(new Mirror(), call.emptyRequest(), RequestContext.internal(Deadline.DEFAULT));
      return true;
    } catch (UnsupportedOperationException fakeComponent) {
      return true;
    } catch (RequestException e) {
      assertTrue(e.error().getMessage().contains("is a mirror"), e::toString);
      return false;
    }
  }

  private class TestNode extends FakeMember {
    final FakeReplicator raft;
    volatile AuthPolicy policy = POLICY;
    private final Authorizer authorizer =
        new Authorizer(
            () -> Optional.of(policy),
            TestConfigs.DEFAULT,
            AuditLog.NONE,
            InstantSource.system(),
            null,
            _ -> {});

    TestNode(String name) {
      raft = new FakeReplicator(name).voters("a", "b");
    }

    @Override
    public Authorizer authorizer() {
      return authorizer;
    }

    @Override
    public AdminForwarder forwarder() {
      return new AdminForwarder(raft, AdminCallTest.this::channel);
    }
  }

  private final class Mirror extends TestNode {
    Mirror() {
      super("m");
    }

    @Override
    public AdminServices.Member asMember() {
      throw RequestException.refused("m is a mirror");
    }
  }

  @CanIgnoreReturnValue
  private GrpcServer serve(String name, AdminServices node) {
    var server =
        new GrpcServer(
            "127.0.0.1",
            0,
            1 << 20,
            new GrpcErrorMapper(name),
            () -> "starting",
            TransportSecurity.DISABLED,
            new Admission(
                node.authorizer(),
                ProcessResources.unshared(),
                NetworkSettings.DEFAULT_CONNECTIONS),
            List.of());
    server.addAdmin(List.of(GREET), node);
    return start(name, server);
  }

  private GrpcServer start(String name, GrpcServer server) {
    server.start();
    resources.add(() -> server.stop(Duration.ZERO));
    var channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    resources.add(channel::shutdownNow);
    channels.put(name + ":0", channel);
    return server;
  }

  private Channel channel(String address) {
    return Objects.requireNonNull(channels.get(address));
  }

  private String send(String node, BearerToken token, String request) {
    return send(node, token, StringValue.of(request), CallOptions.DEFAULT);
  }

  private String send(String node, BearerToken token, StringValue request, CallOptions options) {
    var headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
        "Bearer " + token.secretText());
    Channel channel =
        ClientInterceptors.intercept(
            channel(node + ":0"), MetadataUtils.newAttachHeadersInterceptor(headers));
    return ClientCalls.blockingUnaryCall(channel, METHOD, options, request).getValue();
  }

  private static Error failure(Executable call) {
    return GrpcErrorMapper.fromStatus(assertThrows(StatusRuntimeException.class, call)).error();
  }

  private static AuthRole.Builder role(String name, Permission permission) {
    return AuthRole.newBuilder()
        .setName(name)
        .addGrants(Grant.newBuilder().setPermission(permission).setCluster(true));
  }

  private static AuthToken.Builder token(String user, BearerToken token) {
    return AuthToken.newBuilder()
        .setId(token.id())
        .setUser(user)
        .setHash(ByteString.copyFrom(token.hash()));
  }
}
