package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LocalStatusRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.RemoveNodeRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.admin.AdminCallTable;
import io.quorate.server.admin.FakeMember;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.cluster.admin.ClusterAdmin;
import io.quorate.server.concurrent.ColdReads;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the gRPC server's health checks, startup, shutdown and late registration of services. */
class GrpcServerTest {
  @Test
  void healthChecksReflectTheServingState() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      assertEquals(ServingStatus.NOT_SERVING, health(server, ""));
      server.grpcServer.setServing(true);
      assertEquals(ServingStatus.SERVING, health(server, ""));
      assertEquals(ServingStatus.SERVING, health(server, "quorate.v1.Kv"));
      server.grpcServer.setServing(false);
      assertEquals(ServingStatus.NOT_SERVING, health(server, ""));
      assertEquals(ServingStatus.NOT_SERVING, health(server, "quorate.v1.Kv"));
    }
  }

  @Test
  void healthWatchesAreLimitedAndLeaveRoomForChecks() {
    try (var server = new TestGrpcServer(new ClientLimits(5, 5));
        var watches = Context.current().withCancellation()) {
      watches.run(() -> {
        var failure =
            assertThrows(
                StatusRuntimeException.class,
                () -> IntStream.range(0, 100).forEach(_ -> watchHealth(server, "")));
        assertEquals(ErrorCode.OVERLOADED, GrpcErrorMapper.fromStatus(failure).error().getCode());
      });
      assertEquals(ServingStatus.NOT_SERVING, health(server, ""));
      watches.cancel(null);
      await().ignoreExceptions().untilAsserted(() -> watchHealth(server, ""));
    }
  }

  @Test
  void aHealthWatchCannotHoldALargeRequest() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      var failure =
          assertThrows(
              StatusRuntimeException.class, () -> watchHealth(server, "s".repeat(1 << 20)));
      assertEquals(ErrorCode.TOO_LARGE, GrpcErrorMapper.fromStatus(failure).error().getCode());
    }
  }

  /** Opens a watch, waits for its first response, and leaves it open. */
  private static void watchHealth(TestGrpcServer server, String service) {
    var request = HealthCheckRequest.newBuilder().setService(service).build();
    assertTrue(HealthGrpc.newBlockingStub(server.channel).watch(request).hasNext());
  }

  @Test
  void anUnregisteredServiceIsUnavailable() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      var cluster = ClusterGrpc.newBlockingStub(server.channel);
      var early =
          assertThrows(
              StatusRuntimeException.class,
              () -> cluster.status(StatusRequest.getDefaultInstance()));
      assertEquals(Status.Code.UNAVAILABLE, early.getStatus().getCode());
      var error = GrpcErrorMapper.fromStatus(early).error();
      assertEquals(ErrorCode.UNAVAILABLE, error.getCode());
      assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
      assertEquals("this node is starting", error.getMessage());

      server.grpcServer.addAdmin(AdminCallTable.all(), new FakeCluster());
      assertEquals("shop", cluster.status(StatusRequest.getDefaultInstance()).getCluster());
      var rejected =
          assertThrows(
              StatusRuntimeException.class,
              () -> cluster.removeNode(RemoveNodeRequest.getDefaultInstance()));
      assertEquals(ErrorCode.REFUSED, GrpcErrorMapper.fromStatus(rejected).error().getCode());
    }
  }

  @Test
  void servesStatusAndProbesWhileReadsWaitForAColdDisk() throws InterruptedException {
    try (TestGrpcServer server = new TestGrpcServer()) {
      server.grpcServer.addAdmin(AdminCallTable.all(), new FakeCluster());
      server.grpcServer.setServing(true);
      try (var reads = new ColdReads()) {
        var status =
            ClusterGrpc.newBlockingStub(server.channel)
                .localStatus(LocalStatusRequest.getDefaultInstance());
        assertTrue(status.getReason().startsWith("quorate-call-"), "ran on " + status.getReason());
        assertEquals(ServingStatus.SERVING, health(server, ""));
        assertTrue(reads.areStillBlocking());
      }
    }
  }

  @Test
  void reportsTheAddressOfAPortInUse() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      GrpcServer second =
          PlaintextServers.create(
              server.grpcServer.port(), TestGrpcServer.MESSAGE_BYTES, server.errors);
      var failure = assertThrows(StartupException.class, second::start);
      String message = String.valueOf(failure.getMessage());
      assertTrue(
          message.startsWith(
              "cannot listen for gRPC on 127.0.0.1:"
                  + server.grpcServer.port()
                  + ": another process is using the port"),
          message);
      second.stop(Duration.ofSeconds(1));
    }
  }

  @Test
  void reflectionListsTheServices() {
    try (TestGrpcServer server = new TestGrpcServer()) {
      List<ServerReflectionResponse> responses = new CopyOnWriteArrayList<>();
      var requests =
          ServerReflectionGrpc.newStub(server.channel).serverReflectionInfo(collect(responses));
      requests.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
      await().until(() -> !responses.isEmpty());
      requests.onCompleted();
      List<String> names =
          responses.getFirst().getListServicesResponse().getServiceList().stream()
              .map(service -> service.getName())
              .toList();
      assertTrue(
          names.containsAll(List.of("quorate.v1.Kv", "grpc.health.v1.Health")), names.toString());
    }
  }

  @Test
  void stopWaitsForInFlightCallsUpToTheGracePeriod() throws InterruptedException {
    TestGrpcServer server = new TestGrpcServer();
    server.writes.paused = true;
    var reply =
        io.quorate.proto.v1.KvGrpc.newFutureStub(server.channel).write(TestGrpcServer.put(1, 1));
    await().until(() -> server.writes.pending.size() == 1);
    Thread stopping =
        Thread.ofVirtual().start(() -> server.grpcServer.stop(Duration.ofSeconds(20)));
    assertFalse(reply.isDone());
    server.writes.pending.getFirst().reply().complete(FakeWrites.reply(TestGrpcServer.put(1, 1)));
    assertTrue(
        stopping.join(Duration.ofSeconds(10)), "the server did not stop after the last reply");
    await().until(reply::isDone);
    server.close();

    TestGrpcServer stuck = new TestGrpcServer();
    TestGrpcServer.Client client = stuck.stream().receiveAll();
    await().until(() -> !client.frames.isEmpty());
    stuck.grpcServer.stop(Duration.ofMillis(100));
    await().until(() -> client.failure != null);
    assertEquals(Status.Code.UNAVAILABLE, Status.fromThrowable(client.failure).getCode());
    stuck.close();
  }

  private static ServingStatus health(TestGrpcServer server, String service) {
    return HealthGrpc.newBlockingStub(server.channel)
        .check(HealthCheckRequest.newBuilder().setService(service).build())
        .getStatus();
  }

  private static StreamObserver<ServerReflectionResponse> collect(
      List<ServerReflectionResponse> responses) {
    return new StreamObserver<>() {
      @Override
      public void onNext(ServerReflectionResponse response) {
        responses.add(response);
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {}
    };
  }

  private static final class FakeCluster extends FakeMember {
    @Override
    public CompletableFuture<ClusterStatus> status(Deadline deadline) {
      return CompletableFuture.completedFuture(
          ClusterStatus.newBuilder().setCluster("shop").build());
    }

    @Override
    public NodeStatus localStatus() {
      return NodeStatus.newBuilder().setReason(Thread.currentThread().getName()).build();
    }

    @Override
    public ClusterAdmin cluster() {
      throw RequestException.refused("it would stop the cluster");
    }
  }
}
