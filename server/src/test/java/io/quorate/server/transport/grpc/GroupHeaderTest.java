package io.quorate.server.transport.grpc;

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
import io.quorate.server.transport.rpc.GroupHeader;
import io.quorate.server.transport.rpc.StatusMapper;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GroupHeaderTest {
  private static final GroupIdentity OURS =
      GroupIdentities.of("00000000-0000-0000-0000-00000000000a", 1, "shop");
  private static final GroupIdentity OTHERS =
      GroupIdentities.of("00000000-0000-0000-0000-00000000000b", 1, "shop");

  private final TestGrpcServer edge = new TestGrpcServer();

  @AfterEach
  void close() {
    edge.close();
  }

  private Error refused(GroupIdentity caller) {
    Channel channel = GroupHeader.on(edge.channel, caller);
    var stub = KvGrpc.newBlockingStub(channel);
    var failure =
        assertThrows(StatusRuntimeException.class, () -> stub.write(TestGrpcServer.put(1, 1)));
    return StatusMapper.fromStatus(failure).error();
  }

  @Test
  void theFirstAnswerSaysWhoseTheNodeIs() {
    var headers = new AtomicReference<Metadata>();
    Channel listening =
        ClientInterceptors.intercept(
            edge.channel,
            MetadataUtils.newCaptureMetadataInterceptor(headers, new AtomicReference<>()));
    KvGrpc.newBlockingStub(listening).write(TestGrpcServer.put(1, 1));
    assertNull(headers.get().get(GroupHeader.KEY), "it does not know yet");
    edge.edge.belongsTo(OURS);
    KvGrpc.newBlockingStub(listening).write(TestGrpcServer.put(2, 1));
    assertEquals(OURS, headers.get().get(GroupHeader.KEY));
    headers.set(new Metadata());
    var client = new TestGrpcServer.Client();
    KvGrpc.newStub(listening).stream(client);
    client.takeAll();
    await().until(() -> !client.topologies().isEmpty());
    assertEquals(OURS, headers.get().get(GroupHeader.KEY));
  }

  @Test
  void whoMeansAnotherClusterIsRefusedBeforeAnythingIsDone() {
    edge.edge.belongsTo(OURS);
    edge.writes.held = true;
    Error error = refused(OTHERS);
    assertEquals(ErrorCode.WRONG_CLUSTER, error.getCode());
    assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
    assertTrue(
        error.getMessage().contains("00000000000a") && error.getMessage().contains("00000000000b"),
        error.getMessage());
    var client = new TestGrpcServer.Client();
    KvGrpc.newStub(GroupHeader.on(edge.channel, OTHERS)).stream(client);
    client.takeAll();
    await().until(() -> client.failure != null);
    assertEquals(
        ErrorCode.WRONG_CLUSTER,
        StatusMapper.fromStatus(Objects.requireNonNull(client.failure)).error().getCode());
    assertEquals(0, edge.writes.waiting.size());
    edge.writes.held = false;
    KvGrpc.newBlockingStub(GroupHeader.on(edge.channel, OURS)).write(TestGrpcServer.put(1, 1));
    edge.blocking().write(TestGrpcServer.put(2, 1)); // says nothing, as older clients do
  }

  @Test
  void whoHasSeenALaterEpochIsRefused() {
    edge.edge.belongsTo(OURS);
    GroupIdentity later = OURS.toBuilder().setEpoch(OURS.getEpoch() + 1).build();
    assertEquals(ErrorCode.EPOCH_CHANGED, refused(later).getCode());
    edge.edge.belongsTo(later);
    KvGrpc.newBlockingStub(GroupHeader.on(edge.channel, OURS)).write(TestGrpcServer.put(1, 1));
  }

  @Test
  void aHeaderThatIsNoneIsRefused() {
    edge.edge.belongsTo(OURS);
    Metadata damaged = new Metadata();
    damaged.put(
        Metadata.Key.of("quorate-group-bin", Metadata.BINARY_BYTE_MARSHALLER), new byte[] {-1});
    var stub =
        KvGrpc.newBlockingStub(
            ClientInterceptors.intercept(
                edge.channel, MetadataUtils.newAttachHeadersInterceptor(damaged)));
    var failure =
        assertThrows(StatusRuntimeException.class, () -> stub.write(TestGrpcServer.put(1, 1)));
    assertEquals(ErrorCode.INVALID_ARGUMENT, StatusMapper.fromStatus(failure).error().getCode());
  }
}
