package io.quorate.e2e.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.proto.v1.ClientFrame;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ListChanges;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.rpc.BlockingCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sends requests that no shipped client sends, with generated gRPC stubs. */
@Timeout(120)
class HostileWritesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final ByteString COUNTER = ByteString.copyFromUtf8("counter");

  @RegisterExtension final Clusters clusters = new Clusters();

  @SuppressWarnings("NullAway.Init") // Each test starts its cluster.
  private Cluster cluster;

  private void start() {
    cluster = clusters.start(Cluster.named("hostile-writes").inProcess());
  }

  @Test
  void aChainOfResolvesHaltsNoNode() {
    start();
    sendResolves(60);

    cluster.leader().direct().put("k", "v", TIMEOUT);
    cluster.awaitAllServing();
  }

  @Test
  void aChainOfResolvesLeavesNoChangeThatAWatchCannotRead() throws Exception {
    start();
    var request = WatchRequest.newBuilder().setKey(KEY).build();
    var watches =
        cluster.nodes().stream()
            .map(node -> WatchGrpc.newBlockingV2Stub(node.direct().channel()).watch(request))
            .toList();
    for (var watch : watches) watch.read();

    sendResolves(50);

    cluster.leader().direct().put("k", "v", TIMEOUT);
    for (var watch : watches) {
      while (watch.read().getEventsCount() == 0) {
        // The reply only reports progress.
      }
      BlockingCalls.cancel(watch);
    }
    var changes = ReadRequest.newBuilder().setListChanges(ListChanges.newBuilder().setFrom(1));
    assertTrue(stub(cluster.leader()).read(changes.build()).hasChanges());
    cluster.awaitAllServing();
  }

  /** Sends resolves within a session, each of which asks about the one before it. */
  private void sendResolves(int count) {
    var leader = cluster.leader();
    var open = WriteRequest.newBuilder();
    open.getOperationBuilder().getOpenSessionBuilder();
    long session = stub(leader).write(open.build()).getResult().getSession().getSessionId();
    for (int sequence = 1; sequence <= count; sequence++) {
      var request = WriteRequest.newBuilder().setSessionId(session).setSequence(sequence);
      request
          .getOperationBuilder()
          .getResolveBuilder()
          .setSessionId(session)
          .setSequence(sequence == 1 ? 1000 : sequence - 1);
      try {
        var _ = stub(leader).withDeadlineAfter(TIMEOUT).write(request.build());
      } catch (StatusRuntimeException e) {
        assertEquals(ErrorCode.INVALID_ARGUMENT, GrpcErrorMapper.fromStatus(e).error().getCode());
      }
    }
  }

  @Test
  void aWriteThatDoesNotFitInALogEntryIsRefusedAndTheLeaderStays() {
    start();
    var leader = cluster.leader();
    leader.awaitLogged("which all members support", Cluster.TIMEOUT);
    long term = leader.direct().status(TIMEOUT).getTerm();
    for (var node : List.of(leader, cluster.followers().getFirst())) {
      var failure =
          assertThrows(StatusRuntimeException.class, () -> stub(node).write(replay(4_194_214)));
      var error = GrpcErrorMapper.fromStatus(failure).error();
      assertEquals(ErrorCode.TOO_LARGE, error.getCode(), error.getMessage());
      assertEquals(Outcome.NOT_APPLIED, error.getOutcome());
      assertTrue(stub(node).write(replay(4_190_000)).getResult().hasTransaction());
    }
    assertEquals(term, cluster.leader().direct().status(TIMEOUT).getTerm());
  }

  @Test
  void aClientThatDoesNotReadLargeResultsExhaustsNoHeap() {
    cluster = clusters.start(Cluster.named("unread-results").heap("256m"));
    cluster.leader().direct().put("k", "v".repeat(1_500_000), TIMEOUT);
    for (var node : List.of(cluster.leader(), cluster.followers().getFirst())) {
      // A stream starts 256 such writes at once, and their results would need 384 MB.
      var frame = ClientFrame.newBuilder();
      for (int id = 1; id <= 256; id++) {
        var transaction =
            frame.addRequestsBuilder().setId(id).getWriteBuilder().getOperationBuilder();
        frame.getRequestsBuilder(id - 1).getWriteBuilder().setTimeoutMs(60_000);
        transaction.getTransactionBuilder().addThenBuilder().getGetBuilder().setKey(KEY);
        transaction.getTransactionBuilder().addThenBuilder().getPutBuilder().setKey(COUNTER);
      }
      long target = counter() + 256;
      var call = node.direct().channel().newCall(KvGrpc.getStreamMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(frame.build());
      await().atMost(Cluster.TIMEOUT).until(() -> counter() == target);
      call.cancel("done", null);
    }
    cluster.awaitAllServing();
  }

  private long counter() {
    var read = ReadRequest.newBuilder();
    read.getGetBuilder().setKey(COUNTER);
    return stub(cluster.leader()).read(read.build()).getGet().getKv().getVersion();
  }

  private static WriteRequest replay(int resultBytes) {
    var result = OperationResult.newBuilder();
    result.getGetBuilder().getKvBuilder().setValue(ByteString.copyFrom(new byte[resultBytes]));
    var request = WriteRequest.newBuilder();
    var replayed =
        request
            .getOperationBuilder()
            .getTransactionBuilder()
            .getReplayBuilder()
            .addRequestsBuilder();
    replayed.setResult(result).getIdBuilder().setSessionId(1).setSequence(1);
    return request.build();
  }

  private static KvGrpc.KvBlockingStub stub(ClusterNode node) {
    return KvGrpc.newBlockingStub(node.direct().channel());
  }
}
