package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Channel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.admin.AdminCallTable;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.ClientLimiter;
import io.quorate.server.security.TransportSecurity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits of {@link AuthorizationInterceptor}, with services that never respond. */
class OpenCallLimitTest {
  private final CloseableStack resources = new CloseableStack();
  private final ClientLimiter dataCalls = limiter();
  private final ClientLimiter adminCalls = limiter();

  @AfterEach
  void stop() {
    resources.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClientAtItsLimitLeavesRoomForOtherClientsAndTheOtherKindOfCall(boolean admin)
      throws IOException {
    ClientLimiter filled = admin ? adminCalls : dataCalls;
    Server server = start();
    Channel greedy = connect(server);
    var open = Stream.generate(() -> call(greedy, admin)).limit(8).toList();
    await().until(() -> filled.size() == 8);
    var refused =
        assertThrows(ExecutionException.class, () -> call(greedy, admin).get(30, TimeUnit.SECONDS));
    assertEquals(
        ErrorCode.OVERLOADED,
        GrpcErrorMapper.fromStatus(Objects.requireNonNull(refused.getCause())).error().getCode());

    var ofOtherClient = call(connect(server), admin);
    var ofOtherKind = call(greedy, !admin);
    await().until(() -> filled.size() == 9 && dataCalls.size() + adminCalls.size() == 10);

    open.forEach(call -> call.cancel(true));
    await().until(() -> filled.size() == 1);
    assertFalse(ofOtherClient.isDone() || ofOtherKind.isDone());
  }

  private static ClientLimiter limiter() {
    return new ClientLimiter("calls", new ClientLimits(9, 10), "per client", "total");
  }

  private static Future<?> call(Channel channel, boolean admin) {
    return admin
        ? ClusterGrpc.newFutureStub(channel).status(StatusRequest.getDefaultInstance())
        : KvGrpc.newFutureStub(channel).read(ReadRequest.getDefaultInstance());
  }

  private Channel connect(Server server) {
    var channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    resources.add(channel::shutdownNow);
    return channel;
  }

  private Server start() throws IOException {
    var errors = new GrpcErrorMapper("n1");
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .directExecutor()
            .addTransportFilter(
                new ConnectionSlots(
                    ClientLimiter.ofConnections(NetworkSettings.DEFAULT_CONNECTIONS)))
            .addStreamTracerFactory(InboundMemoryLimit.FACTORY)
            .intercept(
                new AuthorizationInterceptor(
                    Authorizer.DISABLED,
                    errors,
                    _ -> AdminCallTable.STATUS.rule(),
                    dataCalls,
                    ClientLimiter.ofHealthWatches(10),
                    adminCalls))
            .intercept(new CallerInterceptor(TransportSecurity.DISABLED))
            .addService(
                new KvGrpc.KvImplBase() {
                  @Override
                  public void read(ReadRequest request, StreamObserver<ReadReply> reply) {}
                })
            .addService(
                new ClusterGrpc.ClusterImplBase() {
                  @Override
                  public void status(StatusRequest request, StreamObserver<ClusterStatus> reply) {}
                })
            .build()
            .start();
    resources.add(server::shutdownNow);
    return server;
  }
}
