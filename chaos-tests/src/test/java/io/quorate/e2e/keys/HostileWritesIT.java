package io.quorate.e2e.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ListChanges;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sends requests that no shipped client sends, with generated gRPC stubs. */
@Timeout(120)
class HostileWritesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @RegisterExtension final Clusters clusters = new Clusters();
  private Cluster cluster;

  @BeforeEach
  void start() {
    cluster = clusters.start(Cluster.named("hostile-writes").inProcess());
  }

  @Test
  void aChainOfResolvesHaltsNoNode() {
    sendResolves(60);

    cluster.leader().direct().put("k", "v", TIMEOUT);
    cluster.awaitAllServing();
  }

  @Test
  void aChainOfResolvesLeavesNoChangeThatAWatchCannotRead() {
    var request = WatchRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    var watches =
        cluster.nodes().stream()
            .map(node -> WatchGrpc.newBlockingStub(node.direct().channel()).watch(request))
            .toList();
    watches.forEach(watch -> watch.next());

    sendResolves(50);

    cluster.leader().direct().put("k", "v", TIMEOUT);
    for (var watch : watches) {
      while (watch.next().getEventsCount() == 0) {
        // The reply only reports progress.
      }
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
    var leader = cluster.leader();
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
