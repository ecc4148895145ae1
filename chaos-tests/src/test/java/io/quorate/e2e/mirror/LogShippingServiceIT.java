package io.quorate.e2e.mirror;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.command.Limits;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.TailProgress;
import io.quorate.proto.internal.v1.TailReadIndexReply;
import io.quorate.proto.internal.v1.TailReadIndexRequest;
import io.quorate.proto.internal.v1.TailRequest;
import io.quorate.proto.internal.v1.TailResponse;
import io.quorate.proto.internal.v1.TailStart;
import io.quorate.proto.v1.CloseSnapshotRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ReadSnapshotRequest;
import io.quorate.proto.v1.SnapshotManifest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.proto.v1.TopologyNode;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WatchGrpc;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.node.ServerNode;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.rpc.BlockingCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/** Tests the LogShipping service of real members, with the test in the role of a mirror. */
class LogShippingServiceIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("log-shipping")
              .inProcess()
              .nodes(2)
              .beforeStart(it -> it.addNode("n3", "node.role=witness").start()));

  private record Member(ServerNode node, ManagedChannel channel) {
    Member(ClusterNode member) {
      this(member.server(), member.direct().channel());
    }

    LogShippingGrpc.LogShippingBlockingStub shipping() {
      return LogShippingGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    SnapshotsGrpc.SnapshotsBlockingStub snapshots(Kind kind) {
      return SnapshotsGrpc.newBlockingStub(channel)
          .withInterceptors(kind.interceptor())
          .withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    ClusterStatus status() {
      return shipping().status(StatusRequest.getDefaultInstance());
    }
  }

  /** A stream to a member. Closing it cancels the call. */
  private final class Tail implements AutoCloseable {
    final BlockingClientCall<TailRequest, TailResponse> call;
    final MirrorStatus mirror;

    Tail(Member member, String name, long term, long index) throws Exception {
      call =
          LogShippingGrpc.newBlockingV2Stub(member.channel)
              .withDeadlineAfter(60, TimeUnit.SECONDS)
              .tail();
      mirror =
          MirrorStatus.newBuilder()
              .setNodeId(name)
              .setName(name)
              .setAddress(name + ":7400")
              .setState("following")
              .setTerm(term)
              .setAppliedIndex(index)
              .build();
      send(
          TailRequest.newBuilder()
              .setStart(
                  TailStart.newBuilder()
                      .setCluster(cluster.getCluster())
                      .setGroupId(cluster.getGroupId())
                      .setMirror(mirror)));
    }

    void send(TailRequest.Builder request) throws Exception {
      assertTrue(call.write(request.build()));
    }

    TailResponse next(Predicate<TailResponse> matches) throws Exception {
      while (true) {
        TailResponse response = Objects.requireNonNull(call.read());
        if (matches.test(response)) {
          return response;
        }
        assertFalse(response.hasEnd(), response.getEnd().toString());
      }
    }

    @Override
    public void close() {
      BlockingCalls.cancel(call);
    }
  }

  private final Member witness = new Member(SHARED.get().node("n3"));
  private final ClusterStatus cluster = await().until(witness::status, ClusterStatus::getHealthy);
  private final Member leader = new Member(SHARED.get().node(cluster.getLeader()));
  private final Member follower =
      new Member(SHARED.get().node(cluster.getLeader().equals("n1") ? "n2" : "n1"));

  private OpenSnapshotRequest snapshotFor(String reader) {
    return OpenSnapshotRequest.newBuilder()
        .setGroupId(cluster.getGroupId())
        .setReaderId(reader)
        .build();
  }

  private static CloseSnapshotRequest release(SnapshotManifest manifest) {
    return CloseSnapshotRequest.newBuilder().setSnapshotId(manifest.getSnapshotId()).build();
  }

  private static RequestException failure(Executable call) {
    return GrpcErrorMapper.fromStatus(assertThrows(StatusRuntimeException.class, call));
  }

  /** Starts to follow a member at the position of a snapshot. */
  private Tail follow(Member member, String name) throws Exception {
    SnapshotManifest snapshot = member.snapshots(Kind.MIRROR).open(snapshotFor(name));
    var _ = member.snapshots(Kind.MIRROR).close(release(snapshot));
    return new Tail(member, name, snapshot.getTerm(), snapshot.getIndex());
  }

  @Test
  void aLinearizableReadIndexFollowsTheLargestPossibleWrite() throws Exception {
    try (Tail tail = follow(follower, "reader")) {
      tail.next(TailResponse::hasBatch);
      var transaction = Transaction.newBuilder();
      for (String key : List.of("a", "b")) {
        transaction
            .addThenBuilder()
            .setPut(
                Put.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFrom(new byte[Limits.TRANSACTION_BYTES / 2 - 256])));
      }
      var _ =
          KvGrpc.newBlockingStub(leader.channel)
              .write(
                  WriteRequest.newBuilder()
                      .setOperation(Operation.newBuilder().setTransaction(transaction))
                      .setTimeoutMs(30_000)
                      .build());
      tail.send(
          TailRequest.newBuilder()
              .setReadIndex(
                  TailReadIndexRequest.newBuilder()
                      .setId(1)
                      .setTimeoutMs(30_000)
                      .setConsistency(Consistency.LINEARIZABLE)));

      TailResponse write =
          tail.next(it -> it.hasReadIndex() || it.getSerializedSize() > Limits.VALUE_BYTES);
      assertTrue(write.hasBatch());
      TailReadIndexReply reply = tail.next(TailResponse::hasReadIndex).getReadIndex();
      assertFalse(reply.hasError(), reply.toString());
      assertTrue(reply.getIndex() > write.getBatch().getPreviousIndex(), reply.toString());
      assertTrue(follower.node.status().getMirrorBytesSent() > Limits.VALUE_BYTES);
    }
  }

  @Test
  void everyMemberLearnsOfAMirrorWhoseLossOnlyCausesAWarning() throws Exception {
    try (Tail tail = follow(follower, "m1");
        Tail observer = follow(leader, "observer")) {
      var progress =
          TailProgress.newBuilder()
              .setMirror(tail.mirror)
              .addDescendants(
                  tail.mirror.toBuilder().setNodeId("m2").setName("m2").setAddress("m2:7400"));
      List<String> known = List.of();
      while (!known.containsAll(List.of("m1", "m2"))) {
        tail.send(TailRequest.newBuilder().setProgress(progress));
        observer.send(
            TailRequest.newBuilder()
                .setProgress(TailProgress.newBuilder().setMirror(observer.mirror)));
        known =
            observer.next(_ -> true).getUpstream().getTopology().getMirrorsList().stream()
                .map(TopologyNode::getName)
                .toList();
      }
      assertTrue(
          leader.status().getMirrorsList().stream()
              .anyMatch(it ->
                  it.getName().equals("m1")
                      && it.getUpstream().equals(follower.node.status().getId())));
    }
    await()
        .until(
            leader::status,
            status ->
                status.getHealthy()
                    && status.getWarningsList().stream()
                        .anyMatch(it -> it.startsWith("mirror m1 is unreachable")));
  }

  @Test
  void mirrorsShareOneSnapshotSlotAndCannotDisturbOtherReaders() {
    var mirrors = leader.snapshots(Kind.MIRROR);
    var backups = leader.snapshots(Kind.BACKUP);
    SnapshotManifest first = mirrors.open(snapshotFor("first"));
    var busy = failure(() -> mirrors.open(snapshotFor("second"))).error();
    assertEquals(ErrorCode.OVERLOADED, busy.getCode());
    assertTrue(busy.getRetryAfterMs() > 0);
    assertEquals(ErrorCode.REFUSED, failure(() -> backups.close(release(first))).error().getCode());

    var others = new ArrayList<>(List.of(backups.open(snapshotFor("job"))));
    for (String member : List.of("a", "b")) {
      others.add(leader.snapshots(Kind.MEMBER).open(snapshotFor(member)));
    }
    for (SnapshotManifest other : others) {
      assertEquals(
          ErrorCode.REFUSED, failure(() -> mirrors.close(release(other))).error().getCode());
      assertEquals(ErrorCode.REFUSED, failure(() -> download(other)).error().getCode());
    }

    assertEquals(first.getFiles(0).getSizeBytes(), download(first));
    var _ = mirrors.close(release(first));
    var _ = mirrors.close(release(mirrors.open(snapshotFor("second"))));
  }

  /** Downloads the first file of a snapshot from the leader, and returns its size. */
  private long download(SnapshotManifest snapshot) {
    var bytes = new AtomicLong();
    leader
        .snapshots(Kind.MIRROR)
        .read(
            ReadSnapshotRequest.newBuilder()
                .setSnapshotId(snapshot.getSnapshotId())
                .setFile(snapshot.getFiles(0).getName())
                .build())
        .forEachRemaining(chunk -> bytes.addAndGet(chunk.getData().size()));
    return bytes.get();
  }

  @Test
  void aWitnessRefusesWatches() {
    var request = WatchRequest.newBuilder().setCollection("docs").build();
    var error =
        failure(() -> WatchGrpc.newBlockingStub(witness.channel).watch(request).next()).error();
    assertTrue(error.getMessage().contains("is a witness"), error::toString);
  }

  @Test
  void aWitnessRefusesMirrors() throws Exception {
    try (var tail = new Tail(witness, "refused", 1, 0)) {
      assertTrue(tail.next(TailResponse::hasEnd).getEnd().getMessage().contains("is a witness"));
    }
    assertTrue(
        failure(() -> witness.snapshots(Kind.MIRROR).open(snapshotFor("refused")))
            .error()
            .getMessage()
            .contains("is a witness"));
  }
}
