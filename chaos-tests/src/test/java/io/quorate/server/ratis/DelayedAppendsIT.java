package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests replication to a member whose entries are overtaken by heartbeats, as on a slow link. */
class DelayedAppendsIT {
  /** A delay of about 1.5 s, in heartbeats. */
  private static final int LONG_DELAY = 30;

  @RegisterExtension final Clusters clusters = new Clusters();

  private final SlowLink link = new SlowLink();
  private Cluster cluster;
  private RaftMember leader;

  @BeforeEach
  void start() {
    cluster =
        clusters.start(
            Cluster.named("delayed-appends")
                .inProcess()
                .nodes(1)
                .set("raft.heartbeat_interval", "50ms"));
    leader = RaftMember.of(cluster.leader());
    RaftMember.addLearner(cluster, "n2", link);
    replicateAnEntry();
  }

  @Test
  void entriesThatOutlastTheRequestTimeoutAreSentOnce() throws Exception {
    setRequestTimeout(500);
    var delay = link.hold();
    var written = write(3, 100);
    link.awaitHeartbeats(LONG_DELAY);
    delay.complete(null);
    assertDeliveredOnce(written);
  }

  @Test
  void aLateRejectionDoesNotRepeatTheEntriesInFlight() {
    var delay = link.hold();
    var written = write(3, 100);
    link.rejectHeartbeat.set(true);
    link.awaitHeartbeats(5);
    delay.complete(null);
    assertDeliveredOnce(written);
  }

  @Test
  void aMemberGetsHeartbeatsWhileItsBacklogFillsTheConnection() {
    // Small entries, such as the one that opens the session, would fill the append window first.
    assertDeliveredOnce(write(1, 100));
    var delay = link.hold();
    var written = write(12, 1 << 20);
    link.awaitHeartbeats(LONG_DELAY);
    delay.complete(null);
    assertDeliveredOnce(written);
  }

  @Test
  void aReturningMemberGetsItsBacklogOnce() {
    cluster.stop("n2");
    var written = write(20, 1_000_000);
    var delay = link.hold();
    cluster.node("n2").start();
    await().until(() -> delay.getNumberOfDependents() > 0);
    link.awaitHeartbeats(LONG_DELAY);
    delay.complete(null);
    assertDeliveredOnce(written);
  }

  @Test
  void aReturningMemberIsReadyOnlyAfterItHasStoredItsBacklog() {
    var member = cluster.node("n2");
    cluster.stop("n2");
    var _ = write(20, 1_000_000);
    var first = link.hold();
    member.start();
    await().until(() -> first.getNumberOfDependents() > 0);
    // The first request shows that the logs match, but contains only part of the backlog.
    var rest = link.hold();
    first.complete(null);
    await().until(() -> member.httpGet("/readyz").contains("not applied the committed entries"));
    rest.complete(null);
    await().until(() -> member.httpGet("/readyz").startsWith("200"));
  }

  @Test
  void aNewStreamStartsAtTheFirstMissingEntry() {
    var _ = link.hold();
    var written = write(2 * RatisProperties.OUTSTANDING_APPENDS, 1_000_000);
    link.loseHeldEntries();
    link.breakStream.run();
    assertDeliveredOnce(written);
  }

  @Test
  void aStreamThatIsNeverAnsweredIsReplaced() throws Exception {
    setRequestTimeout(100);
    var delay = link.hold();
    leader.write().join();
    await().until(() -> delay.getNumberOfDependents() > 0);
    link.loseHeldEntries();
    replicateAnEntry();
  }

  /** Unlike {@code raft.request_timeout}, this does not affect the JVM's TCP timeouts. */
  private void setRequestTimeout(int millis) throws Exception {
    RaftServerConfigKeys.Rpc.setRequestTimeout(
        leader.division().getRaftServer().getProperties(),
        TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS));
    leader.restartAppender();
    replicateAnEntry();
  }

  /** A range of log indexes, including both ends. */
  private record Written(long first, long last) {}

  private Written write(int count, int bytes) {
    long first = leader.lastIndex() + 1;
    var kv = cluster.node(1).client().kv().withTimeout(Cluster.TIMEOUT);
    for (int i = 0; i < count; i++) kv.put("key", new byte[bytes]);
    return new Written(first, leader.lastIndex());
  }

  private void replicateAnEntry() {
    leader.write().join();
    RaftMember.of(cluster.node("n2")).awaitCaughtUpWith(leader);
  }

  private void assertDeliveredOnce(Written written) {
    RaftMember.of(cluster.node("n2")).awaitCaughtUpWith(leader);
    replicateAnEntry(); // It arrives after any copies that are still in flight.
    var repeated = new TreeMap<>(link.deliveries).subMap(written.first(), written.last() + 1);
    repeated.values().removeIf(count -> count == 1);
    assertEquals(Map.of(), repeated, "deliveries by index");
  }

  /** Delays entries, but not heartbeats. A delayed stream is not read, so flow control applies. */
  private static final class SlowLink implements ServerInterceptor {
    final Map<Long, Integer> deliveries = new ConcurrentHashMap<>();
    final AtomicBoolean rejectHeartbeat = new AtomicBoolean();
    volatile Runnable breakStream = () -> {};
    private final AtomicInteger heartbeats = new AtomicInteger();
    private volatile CompletableFuture<Void> delay = CompletableFuture.completedFuture(null);

    /** Holds the entries that arrive from now on, until the result is completed. */
    CompletableFuture<Void> hold() {
      delay = new CompletableFuture<>();
      return delay;
    }

    /** Lets new streams pass, while a stream with held entries stays silent. */
    void loseHeldEntries() {
      hold().complete(null);
    }

    void awaitHeartbeats(int count) {
      int target = heartbeats.get() + count;
      await("heartbeats").until(() -> heartbeats.get() >= target);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      var replies =
          new SimpleForwardingServerCall<>(call) {
            @Override
            @SuppressWarnings("unchecked") // The modified reply has the same type.
            public void sendMessage(R message) {
              super.sendMessage(
                  message instanceof AppendEntriesReplyProto reply
                          && reply.getIsHearbeat()
                          && rejectHeartbeat.getAndSet(false)
                      ? (R) reply.toBuilder().setResult(AppendResult.INCONSISTENCY).build()
                      : message);
            }
          };
      return new SimpleForwardingServerCallListener<>(next.startCall(replies, headers)) {
        private CompletableFuture<Void> delivered = CompletableFuture.completedFuture(null);

        @Override
        public void onMessage(Q message) {
          if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
            breakStream = () -> call.close(Status.UNAVAILABLE, new Metadata());
            delivered =
                delay.runAfterBoth(
                    delivered,
                    () -> {
                      for (var entry : append.getEntriesList()) {
                        deliveries.merge(entry.getIndex(), 1, Integer::sum);
                      }
                      super.onMessage(message);
                    });
          } else {
            heartbeats.incrementAndGet();
            super.onMessage(message);
          }
        }
      };
    }
  }
}
