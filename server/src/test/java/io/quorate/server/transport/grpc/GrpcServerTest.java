package io.quorate.server.transport.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.StreamObserver;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.ColdReads;
import io.quorate.server.config.ReplicationConfigurator;
import io.quorate.server.transport.rpc.StatusMapper;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The port itself: health, start, stop, services that come later. */
class GrpcServerTest {
  @Test
  void healthFollowsTheNode() {
    try (TestGrpcServer edge = new TestGrpcServer()) {
      assertEquals(ServingStatus.NOT_SERVING, health(edge, ""));
      edge.edge.serving(true);
      assertEquals(ServingStatus.SERVING, health(edge, ""));
      assertEquals(ServingStatus.SERVING, health(edge, "quorate.v1.Kv"));
      edge.edge.serving(false);
      assertEquals(ServingStatus.NOT_SERVING, health(edge, ""));
      assertEquals(ServingStatus.NOT_SERVING, health(edge, "quorate.v1.Kv"));
    }
  }

  /** Its configurator says what it was told. */
  private static ClusterService cluster(TestGrpcServer edge) {
    return new ClusterService(
        new FakeCluster(),
        new ClusterService.OfNode(
            json -> new ReplicationConfigurator.Reply(true, "", json),
            request -> PromotionReply.getDefaultInstance(),
            request -> RollbackReply.getDefaultInstance(),
            request -> ResyncReply.getDefaultInstance()),
        edge.errors);
  }

  @Test
  void replicationSettingsHaveTheNamesOfTheGuides() {
    try (TestGrpcServer edge = new TestGrpcServer()) {
      edge.edge.add(cluster(edge));
      var settings =
          ReplicationSettings.newBuilder()
              .setRole("replica")
              .setPrimaryAddress("n1:7400")
              .setHeartbeatIntervalS(5);
      assertEquals(
          "{\"role\":\"replica\",\"master_address\":\"n1:7400\",\"heartbeat_interval\":5}",
          ClusterGrpc.newBlockingStub(edge.channel)
              .configureReplication(settings.build())
              .getMessage());
    }
  }

  @Test
  void aServiceThatIsNotThereYetIsUnavailable() {
    try (TestGrpcServer edge = new TestGrpcServer()) {
      var cluster = ClusterGrpc.newBlockingStub(edge.channel);
      var early =
          assertThrows(
              StatusRuntimeException.class,
              () -> cluster.status(StatusRequest.getDefaultInstance()));
      assertEquals(Status.Code.UNAVAILABLE, early.getStatus().getCode());
      var error = StatusMapper.fromStatus(early).error();
      assertEquals(ErrorCode.UNAVAILABLE, error.getCode());
      assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
      assertEquals("this node is starting", error.getMessage());

      edge.edge.add(cluster(edge));
      assertEquals("shop", cluster.status(StatusRequest.getDefaultInstance()).getCluster());
      var refused =
          assertThrows(
              StatusRuntimeException.class,
              () -> cluster.removeNode(NodeRequest.getDefaultInstance()));
      assertEquals(ErrorCode.REFUSED, StatusMapper.fromStatus(refused).error().getCode());
    }
  }

  @Test
  void statusAndProbesAreAnsweredWhileReadsWaitForAColdDisk() throws InterruptedException {
    try (TestGrpcServer edge = new TestGrpcServer()) {
      edge.edge.add(cluster(edge));
      edge.edge.serving(true);
      var reads = new ColdReads();
      var status =
          ClusterGrpc.newBlockingStub(edge.channel).localStatus(StatusRequest.getDefaultInstance());
      assertTrue(status.getReason().startsWith("quorate-call-"), "ran on " + status.getReason());
      assertTrue(status.getLeader().startsWith("127.0.0.1:"), "asked by " + status.getLeader());
      assertEquals(ServingStatus.SERVING, health(edge, ""));
      assertTrue(reads.goOn());
    }
  }

  @Test
  void aTakenPortIsToldWithItsAddress() {
    try (TestGrpcServer edge = new TestGrpcServer()) {
      GrpcServer second =
          new GrpcServer("127.0.0.1", edge.edge.port(), TestGrpcServer.MESSAGE_BYTES, edge.errors);
      var failure = assertThrows(StartupException.class, second::start);
      String message = String.valueOf(failure.getMessage());
      assertTrue(
          message.startsWith(
              "cannot listen for gRPC on 127.0.0.1:"
                  + edge.edge.port()
                  + ": another process has it"),
          message);
      second.stop(Duration.ofSeconds(1));
    }
  }

  @Test
  void reflectionListsTheServices() {
    try (TestGrpcServer edge = new TestGrpcServer()) {
      List<ServerReflectionResponse> answers = new CopyOnWriteArrayList<>();
      var requests =
          ServerReflectionGrpc.newStub(edge.channel).serverReflectionInfo(collect(answers));
      requests.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
      await().until(() -> !answers.isEmpty());
      requests.onCompleted();
      List<String> names =
          answers.getFirst().getListServicesResponse().getServiceList().stream()
              .map(service -> service.getName())
              .toList();
      assertTrue(
          names.containsAll(List.of("quorate.v1.Kv", "grpc.health.v1.Health")), names.toString());
    }
  }

  @Test
  void stoppingWaitsForCallsUnderWayAndNoLongerThanTheGrace() throws InterruptedException {
    TestGrpcServer edge = new TestGrpcServer();
    edge.writes.held = true;
    var reply =
        io.quorate.proto.v1.KvGrpc.newFutureStub(edge.channel).write(TestGrpcServer.put(1, 1));
    await().until(() -> edge.writes.waiting.size() == 1);
    Thread stopping = Thread.ofVirtual().start(() -> edge.edge.stop(Duration.ofSeconds(20)));
    assertFalse(reply.isDone());
    edge.writes.waiting.getFirst().reply().complete(FakeWrites.reply(TestGrpcServer.put(1, 1)));
    assertTrue(stopping.join(Duration.ofSeconds(10)), "did not stop after the last answer");
    await().until(reply::isDone);
    edge.close();

    TestGrpcServer stuck = new TestGrpcServer();
    TestGrpcServer.Client client = stuck.stream().takeAll();
    await().until(() -> !client.frames.isEmpty());
    stuck.edge.stop(Duration.ofMillis(100));
    await().until(() -> client.failure != null);
    stuck.close();
  }

  private static ServingStatus health(TestGrpcServer edge, String service) {
    return HealthGrpc.newBlockingStub(edge.channel)
        .check(HealthCheckRequest.newBuilder().setService(service).build())
        .getStatus();
  }

  private static StreamObserver<ServerReflectionResponse> collect(
      List<ServerReflectionResponse> answers) {
    return new StreamObserver<>() {
      @Override
      public void onNext(ServerReflectionResponse answer) {
        answers.add(answer);
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {}
    };
  }

  private static final class FakeCluster implements ClusterApi {
    @Override
    public CompletableFuture<ClusterStatus> status(StatusRequest request, RequestContext call) {
      return CompletableFuture.completedFuture(
          ClusterStatus.newBuilder().setCluster("shop").build());
    }

    @Override
    public CompletableFuture<NodeStatus> localStatus(StatusRequest request, RequestContext call) {
      return CompletableFuture.completedFuture(
          NodeStatus.newBuilder()
              .setReason(Thread.currentThread().getName())
              .setLeader(call.caller().name())
              .build());
    }

    @Override
    public CompletableFuture<LeaderChange> transferLeadership(
        TransferRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<LeaderChange> stepDown(StepDownRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<ElectionList> elections(
        ElectionsRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<MembershipReply> addNode(AddNodeRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<MembershipReply> removeNode(NodeRequest request, RequestContext call) {
      throw RequestException.refused("it would stop the cluster");
    }

    @Override
    public CompletableFuture<MembershipReply> promoteNode(
        NodeRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<MembershipReply> demoteNode(NodeRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<MembershipReply> drainNode(NodeRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<ScrubReport> scrub(ScrubRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<OkToStopReply> okToStop(NodeRequest request, RequestContext call) {
      throw new UnsupportedOperationException();
    }
  }
}
