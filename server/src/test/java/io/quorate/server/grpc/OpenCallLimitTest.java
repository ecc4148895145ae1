package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Futures;
import io.grpc.Channel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.Request;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.ReadApi;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Authorizer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits of {@link Admission} on open gRPC calls, with services that never respond. */
class OpenCallLimitTest {
  /** Allows 10 administrative calls and 213 for data, of which one client gets four fifths. */
  private static final long HEAP_BYTES = 5 << 20;

  private static final int DATA_CALLS_PER_CLIENT = 171;

  private final CloseableStack resources = new CloseableStack();
  private final GrpcErrorMapper errors = new GrpcErrorMapper("n1");
  private final ProcessResources process = ProcessResources.forHeap(HEAP_BYTES);
  private final GrpcServer server =
      PlaintextServers.create(
          0,
          1 << 20,
          new Admission(Authorizer.DISABLED, process, NetworkSettings.DEFAULT_CONNECTIONS),
          errors);
  private final FakeWrites writes = new FakeWrites();
  private final CompletableFuture<ReadReply> readReply = new CompletableFuture<>();

  /** The number of reads and administrative calls that have reached their service. */
  private final AtomicInteger started = new AtomicInteger();

  @BeforeEach
  void start() {
    ReadApi reads =
        (_, _) -> {
          started.incrementAndGet();
          return readReply;
        };
    server.add(new KvService(writes, reads, new FakeTopology(), errors));
    server.add(
        new ClusterGrpc.ClusterImplBase() {
          @Override
          public void status(StatusRequest request, StreamObserver<ClusterStatus> reply) {
            started.incrementAndGet();
          }
        });
    server.start();
    resources.add(() -> server.stop(Duration.ZERO));
  }

  @AfterEach
  void stop() {
    resources.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClientAtItsLimitLeavesRoomForOtherClientsAndTheOtherKindOfCall(boolean admin) {
    int limit = admin ? 8 : DATA_CALLS_PER_CLIENT;
    Channel greedy = connect();
    var open = open(limit, greedy, admin);
    assertOverloaded(call(greedy, admin));

    var ofOtherClient = open(1, connect(), admin).getFirst();
    var ofOtherKind = open(1, greedy, !admin).getFirst();

    // Canceled calls release their tickets. The other client's call still takes up one place.
    open.forEach(call -> call.cancel(true));
    int before = started.get();
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          var _ = call(greedy, admin);
          return started.get() >= before + limit - 1;
        });
    assertFalse(ofOtherClient.isDone() || ofOtherKind.isDone());
  }

  @Test
  void aCanceledCallKeepsItsMemoryOnlyUntilItsRequestEnds() {
    var kv = KvGrpc.newFutureStub(connect());
    var read = kv.read(TestGrpcServer.read(1).getRead());
    await().until(() -> started.get() == 1);
    read.cancel(true);
    // The server handles the calls of a connection in order, so it has seen the cancellation.
    assertEquals(
        1,
        Futures.getUnchecked(kv.write(TestGrpcServer.put(1, 1))).getResult().getPut().getVersion());
    assertTrue(process.requests().reserved() > 0);

    readReply.complete(ReadReply.getDefaultInstance());
    await().until(() -> process.requests().reserved() == 0);
  }

  @Test
  void aClientAtItsLimitCanStillRenewALease() throws Exception {
    Channel greedy = connect();
    var _ = open(DATA_CALLS_PER_CLIENT, greedy, false);
    var renewal = WriteRequest.newBuilder();
    renewal.getOperationBuilder().getLeaseKeepAliveBuilder().setLeaseId(7);

    assertOverloaded(KvGrpc.newFutureStub(greedy).write(TestGrpcServer.put(1, 1)));
    var _ = KvGrpc.newFutureStub(greedy).write(renewal.build()).get(30, TimeUnit.SECONDS);

    var stream = new TestGrpcServer.Client();
    KvGrpc.newStub(greedy).stream(stream);
    stream
        .receiveAll()
        .send(TestGrpcServer.write(1), Request.newBuilder().setId(2).setWrite(renewal).build());
    assertEquals(ErrorCode.OVERLOADED, stream.awaitReplies(2).getFirst().getError().getCode());
    assertTrue(stream.replies().getLast().hasWrite());

    // The stream carries other requests too, once its client has room for it.
    readReply.complete(ReadReply.getDefaultInstance());
    await()
        .until(() -> {
          stream.send(TestGrpcServer.write(3));
          return stream.replies().stream().anyMatch(it -> it.getId() == 3 && it.hasWrite());
        });
  }

  private List<? extends Future<?>> open(int count, Channel channel, boolean admin) {
    int expected = started.get() + count;
    var calls = Stream.generate(() -> call(channel, admin)).limit(count).toList();
    await().until(() -> started.get() == expected);
    return calls;
  }

  private static void assertOverloaded(Future<?> call) {
    var refused = assertThrows(ExecutionException.class, () -> call.get(30, TimeUnit.SECONDS));
    assertEquals(
        ErrorCode.OVERLOADED,
        GrpcErrorMapper.fromStatus(Objects.requireNonNull(refused.getCause())).error().getCode());
  }

  private static Future<?> call(Channel channel, boolean admin) {
    return admin
        ? ClusterGrpc.newFutureStub(channel).status(StatusRequest.getDefaultInstance())
        : KvGrpc.newFutureStub(channel).read(ReadRequest.getDefaultInstance());
  }

  private Channel connect() {
    var channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    resources.add(channel::shutdownNow);
    return channel;
  }
}
