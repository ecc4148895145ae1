package io.quorate.e2e.etcd;

import static io.quorate.e2e.etcd.EtcdCluster.assertFails;
import static io.quorate.e2e.etcd.EtcdStubs.failure;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.command.Limits;
import io.quorate.etcd.proto.KeyValue;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.proto.internal.v1.ForwardResult;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WriteRequest;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/** Tests writes without a session, and waiting calls, while the path to the leader fails. */
@Timeout(300)
class EtcdForwardingIT {
  private static final String TIMED_OUT = "etcdserver: request timed out";

  @RegisterExtension final Clusters clusters = new Clusters();
  private final AtomicBoolean loseNextReply = new AtomicBoolean();
  private final AtomicInteger rejections = new AtomicInteger();
  private final AtomicInteger attempts = new AtomicInteger();
  private final Set<ErrorCode> errors = ConcurrentHashMap.newKeySet();

  @Test
  void writesApplyAtMostOnceAndWaitForALeader() throws Exception {
    Cluster cluster =
        clusters.start(
            EtcdCluster.named("etcd-forwarding")
                .nodes(3)
                // Several election rounds must fit within the 5 s that a write waits for a leader.
                .set("raft.election_timeout_min", "1s")
                .set("raft.election_timeout_max", "1500ms")
                .set("raft.heartbeat_interval", "100ms")
                .beforeStart(created ->
                    created
                        .nodes()
                        .forEach(node ->
                            node.intercept(new ReplyLoss())
                                .intercept((KvApi.Interceptor) this::intercept))));
    aDeeplyNestedWriteIsRejected(cluster, cluster.followers().getFirst());
    aLostReplyIsNotRetried(cluster);
    aRejectedWriteIsRetried(EtcdStubs.connect(cluster, cluster.leader()));
    callsSurviveALeaderKill(cluster);
  }

  /** A write that the leader cannot parse would break the connection that all clients share. */
  private static void aDeeplyNestedWriteIsRejected(Cluster cluster, ClusterNode node) {
    var follower = EtcdStubs.connect(cluster, node);
    var step = RequestOp.newBuilder();
    step.getRequestPutBuilder().setKey(ByteString.copyFromUtf8("deep"));
    var operation = Operation.newBuilder();
    operation.getPutBuilder().setKey(ByteString.copyFromUtf8("deep"));
    for (int levels = 1; levels <= 60; levels++) {
      var txn = TxnRequest.newBuilder().addSuccess(step).build();
      step.setRequestTxn(txn);
      operation.setTransaction(Transaction.newBuilder().addThen(operation));
      var write = WriteRequest.newBuilder().setOperation(operation).build();
      if (levels > Limits.TRANSACTION_DEPTH) {
        awaitRejection(levels, () -> follower.kv().txn(txn));
        awaitRejection(levels, () -> KvGrpc.newBlockingStub(node.direct().channel()).write(write));
      }
    }
  }

  /** Repeats the call, because a spurious election can fail it for another reason. */
  private static void awaitRejection(int levels, Executable call) {
    await(levels + " levels")
        .pollDelay(Duration.ZERO)
        .untilAsserted(() -> assertFails(Status.Code.INVALID_ARGUMENT, "levels deep", call));
  }

  private void aLostReplyIsNotRetried(Cluster cluster) throws Exception {
    loseNextReply.set(true);
    // A node that has meanwhile become the leader does not forward.
    for (int round = 0; loseNextReply.get(); round++) {
      var etcd = EtcdStubs.connect(cluster, cluster.followers().getFirst());
      var put = etcd.put("lost/" + round, 0);
      await().until(put::isDone);
      if (!loseNextReply.get()) {
        assertEquals(TIMED_OUT, failure(put::get));
        assertTrue(
            errors.contains(ErrorCode.LEADERSHIP_LOST), "waited for the deadline: " + errors);
        assertEquals(1, list(etcd, "lost/" + round).getFirst().getVersion());
      }
    }
  }

  private void aRejectedWriteIsRetried(EtcdStubs etcd) {
    // An election can hide the outcome of a write, so each round uses a new key.
    for (int round = 0; ; round++) {
      rejections.set(3);
      var put = etcd.put("rejected/" + round, 0);
      await().until(put::isDone);
      if (put.state() == Future.State.SUCCESS) {
        assertEquals(1, list(etcd, "rejected/" + round).getFirst().getVersion());
        return;
      }
      assertEquals(TIMED_OUT, failure(put::get));
      assertTrue(round < 3, "every write timed out");
    }
  }

  private void callsSurviveALeaderKill(Cluster cluster) throws Exception {
    ClusterNode leader = cluster.leader();
    var survivors = cluster.nodes().stream().filter(node -> !node.equals(leader)).toList();
    var etcd = EtcdStubs.connect(cluster, survivors.getFirst());
    long lease = retry(etcd::grant);
    var renewal = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
    var keepAlives = etcd.keepAlives();
    loseNextReply.set(true);
    keepAlives.write(renewal);
    assertEquals(600, (double) keepAlives.read().getTTL(), EtcdStubs.SLOW_COMMIT_SECONDS);
    loseNextReply.set(true);
    ByteString held = etcd.lock("lock", lease).get().getKey();
    loseNextReply.set(false);
    var waiter = etcd.lock("lock", retry(etcd::grant));
    await().until(() -> list(etcd, "lock/").size() == 2);

    // Prevent an election until further writes have arrived.
    cluster.network().link(survivors.getLast().name(), survivors.getFirst().name()).hold();
    attempts.set(0);
    var inFlight = IntStream.range(100, 200).mapToObj(i -> etcd.put("kill/" + i, 0)).toList();
    await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> attempts.get() > 0);
    leader.kill();
    await().until(() -> survivors.getFirst().server().status().getLeader().isEmpty());
    attempts.set(0);
    var waiting = etcd.put("waiting", 0);
    keepAlives.write(renewal);
    await().until(() -> attempts.get() >= 2);
    cluster.network().heal();

    waiting.get();
    assertEquals(600, (double) keepAlives.read().getTTL(), EtcdStubs.SLOW_COMMIT_SECONDS);
    assertFalse(waiter.isDone());
    retry(() -> etcd.unlock(held).get());
    waiter.get();
    for (int i = 0; i < inFlight.size(); i++) {
      var put = inFlight.get(i);
      await().pollDelay(Duration.ZERO).until(put::isDone);
      if (put.state() == Future.State.SUCCESS) {
        assertEquals(
            put.get().getHeader().getRevision(),
            list(etcd, "kill/" + (100 + i)).getFirst().getModRevision());
      } else if (!failure(put::get).equals(TIMED_OUT)) {
        assertEquals(List.of(), list(etcd, "kill/" + (100 + i)));
      }
    }
    for (String prefix : List.of("lost/", "rejected/", "kill/", "waiting")) {
      list(etcd, prefix).forEach(key -> assertEquals(1, key.getVersion(), key.toString()));
    }
    cluster.start(leader.name());
  }

  private static List<KeyValue> list(EtcdStubs etcd, String prefix) {
    return retry(() -> etcd.list(prefix));
  }

  /** Repeats a call that is not under test, and that a spurious election can fail. */
  private static <T> T retry(Callable<T> call) {
    return await()
        .ignoreExceptionsMatching(e -> Status.fromThrowable(e).getCode() == Status.Code.UNAVAILABLE)
        .until(call, _ -> true);
  }

  /** Observes the writes of clients, and rejects some like a leader that has just stepped down. */
  private KvApi intercept(KvApi api) {
    return api.withWrites((writes, context, executor) -> {
      attempts.addAndGet(writes.size());
      if (rejections.getAndDecrement() > 0) {
        return Collections.nCopies(
            writes.size(),
            CompletableFuture.failedFuture(RequestException.notLeader("", "injected")));
      }
      return api.writes().writeAll(writes, context, executor).stream()
          .map(reply ->
              reply.whenComplete((_, failure) -> {
                if (failure != null && ExceptionCauses.of(failure) instanceof RequestException e) {
                  errors.add(e.error().getCode());
                }
              }))
          .toList();
    });
  }

  /**
   * Breaks a peer's stream after the leader has applied a forwarded write, and before it replies.
   */
  private final class ReplyLoss implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      return next.startCall(
          new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
            private final AtomicBoolean closed = new AtomicBoolean();

            @Override
            public void sendMessage(R message) {
              if (message instanceof PeerFrame frame
                  && frame.getForwarded().getResultsList().stream()
                      .anyMatch(ForwardResult::hasReply)
                  && loseNextReply.getAndSet(false)) {
                close(Status.UNAVAILABLE, new Metadata());
              } else if (!closed.get()) {
                super.sendMessage(message);
              }
            }

            @Override
            public void close(Status status, Metadata trailers) {
              if (!closed.getAndSet(true)) {
                super.close(status, trailers);
              }
            }
          },
          headers);
    }
  }
}
