package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GroupHeaderTest {
  private static final GroupIdentity OWN_GROUP =
      GroupIdentities.of("00000000-0000-0000-0000-00000000000a", 1, "shop");
  private static final GroupIdentity OTHER_GROUP =
      GroupIdentities.of("00000000-0000-0000-0000-00000000000b", 1, "shop");

  private final TestGrpcServer server = new TestGrpcServer();

  @AfterEach
  void close() {
    server.close();
  }

  private Error rejectionFor(GroupIdentity caller) {
    Channel channel = GroupIdentityInterceptor.attach(server.channel, caller);
    var stub = KvGrpc.newBlockingStub(channel);
    var failure =
        assertThrows(StatusRuntimeException.class, () -> stub.write(TestGrpcServer.put(1, 1)));
    return GrpcErrorMapper.fromStatus(failure).error();
  }

  @Test
  void responseHeadersCarryTheGroupIdentity() {
    var headers = new AtomicReference<Metadata>();
    Channel capturing =
        ClientInterceptors.intercept(
            server.channel,
            MetadataUtils.newCaptureMetadataInterceptor(headers, new AtomicReference<>()));
    KvGrpc.newBlockingStub(capturing).write(TestGrpcServer.put(1, 1));
    assertNull(
        headers.get().get(GroupIdentityInterceptor.KEY),
        "no header is expected before the identity is set");
    server.grpcServer.setGroupIdentity(OWN_GROUP);
    KvGrpc.newBlockingStub(capturing).write(TestGrpcServer.put(2, 1));
    assertEquals(OWN_GROUP, headers.get().get(GroupIdentityInterceptor.KEY));
    headers.set(new Metadata());
    var client = new TestGrpcServer.Client();
    KvGrpc.newStub(capturing).stream(client);
    client.receiveAll();
    await().until(() -> !client.topologies().isEmpty());
    assertEquals(OWN_GROUP, headers.get().get(GroupIdentityInterceptor.KEY));
  }

  @Test
  void rejectsACallForAnotherClusterBeforeProcessingIt() {
    server.grpcServer.setGroupIdentity(OWN_GROUP);
    server.writes.paused = true;
    Error error = rejectionFor(OTHER_GROUP);
    assertEquals(ErrorCode.WRONG_CLUSTER, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    assertTrue(
        error.getMessage().contains("00000000000a") && error.getMessage().contains("00000000000b"),
        error.getMessage());
    var client = new TestGrpcServer.Client();
    KvGrpc.newStub(GroupIdentityInterceptor.attach(server.channel, OTHER_GROUP)).stream(client);
    client.receiveAll();
    await().until(() -> client.failure != null);
    assertEquals(
        ErrorCode.WRONG_CLUSTER,
        GrpcErrorMapper.fromStatus(Objects.requireNonNull(client.failure)).error().getCode());
    assertEquals(0, server.writes.pending.size());
    server.writes.paused = false;
    KvGrpc.newBlockingStub(GroupIdentityInterceptor.attach(server.channel, OWN_GROUP))
        .write(TestGrpcServer.put(1, 1));
    // A client sends no group ID header in its first call, so a request without one must succeed
    // too.
    server.blocking().write(TestGrpcServer.put(2, 1));
  }

  @Test
  void rejectsACallerFromALaterEpoch() {
    server.grpcServer.setGroupIdentity(OWN_GROUP);
    GroupIdentity later = OWN_GROUP.toBuilder().setEpoch(OWN_GROUP.getEpoch() + 1).build();
    assertEquals(ErrorCode.EPOCH_CHANGED, rejectionFor(later).getCode());
    server.grpcServer.setGroupIdentity(later);
    KvGrpc.newBlockingStub(GroupIdentityInterceptor.attach(server.channel, OWN_GROUP))
        .write(TestGrpcServer.put(1, 1));
  }

  @Test
  void rejectsAMalformedHeader() {
    server.grpcServer.setGroupIdentity(OWN_GROUP);
    Metadata malformed = new Metadata();
    malformed.put(
        Metadata.Key.of("quorate-group-bin", Metadata.BINARY_BYTE_MARSHALLER), new byte[] {-1});
    var stub =
        KvGrpc.newBlockingStub(
            ClientInterceptors.intercept(
                server.channel, MetadataUtils.newAttachHeadersInterceptor(malformed)));
    var failure =
        assertThrows(StatusRuntimeException.class, () -> stub.write(TestGrpcServer.put(1, 1)));
    assertEquals(ErrorCode.INVALID_ARGUMENT, GrpcErrorMapper.fromStatus(failure).error().getCode());
  }
}
