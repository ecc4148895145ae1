package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.SnapshotsGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests when a leader with a purged log tells a member to fetch a snapshot. */
class PurgedLogIT {
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(50);

  @RegisterExtension final Clusters clusters = new Clusters();

  /** The first log index in a snapshot notice, other than the one that every new member gets. */
  private final CompletableFuture<Long> requested = new CompletableFuture<>();

  private final AtomicInteger notices = new AtomicInteger();
  private volatile CompletableFuture<Boolean> mayDownload = CompletableFuture.completedFuture(true);
  private RaftMember leader;
  private RaftMember member;

  @BeforeEach
  void start() {
    var builder = Cluster.named("purged-log").inProcess().nodes(1);
    builder.set("raft.heartbeat_interval", HEARTBEAT_INTERVAL.toMillis() + "ms");
    var cluster = clusters.start(builder);
    leader = RaftMember.of(cluster.leader());
    var observer = RaftMember.observer(this::recordNotice);
    member = RaftMember.addLearner(cluster, "n2", observer, new DownloadGate());
    member.awaitCaughtUpWith(leader);
  }

  private void recordNotice(Object message) {
    if (message instanceof InstallSnapshotRequestProto notice) {
      long first = notice.getNotification().getFirstAvailableTermIndex().getIndex();
      if (first > 0) requested.complete(first);
      notices.incrementAndGet();
    }
  }

  private final class DownloadGate implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      if (SnapshotsGrpc.SERVICE_NAME.equals(method.getServiceName())) mayDownload.join();
      return next.newCall(method, options);
    }
  }

  @Test
  void memberFetchesASnapshot() throws Exception {
    long last = fenceAndStartANewTerm();
    purge(last);
    assertEquals(last + 1, leader.division().getRaftLog().getStartIndex());

    // Hold the lock that Ratis takes to change the term, to verify that the leader can send the
    // InstallSnapshot notification without that lock.
    synchronized (leader.division()) {
      leader.group().unfence();
      // The leader must request a snapshot that covers the first entry remaining in its purged
      // log. The member would decline an older snapshot as unnecessary, and would then never catch
      // up.
      assertEquals(last + 2, requested.get(30, TimeUnit.SECONDS));
    }
    member.awaitCaughtUpWith(leader);
  }

  /** Ratis assumes a snapshot at index 0 for a member that has not reported one. */
  @Test
  void leaderDoesNotRelyOnItsRecordOfTheMembersSnapshot() throws Exception {
    long last = fenceAndStartANewTerm();
    purge(last);
    leader.appender().getFollower().setSnapshotIndex(last);

    assertTrue(leader.appender().shouldInstallSnapshot(true));

    leader.group().unfence();
    member.awaitCaughtUpWith(leader);
  }

  @Test
  void noticesAreNoMoreFrequentThanHeartbeats() throws Exception {
    purge(fenceAndStartANewTerm());
    mayDownload = new CompletableFuture<>();
    try {
      leader.group().unfence();
      await().until(requested::isDone);
      long began = System.nanoTime();
      int before = notices.get();
      await().until(() -> notices.get() - before >= 20);
      int sent = notices.get() - before;
      long intervals = Duration.ofNanos(System.nanoTime() - began).dividedBy(HEARTBEAT_INTERVAL);
      assertTrue(sent <= intervals + 3, sent + " notices in " + intervals + " intervals");
    } finally {
      mayDownload.complete(true);
    }
    member.awaitCaughtUpWith(leader);
  }

  @Test
  void restartedAppenderDoesNotRequestASnapshot() throws Exception {
    for (int term = 2; term <= 3; term++) {
      var _ = fenceAndStartANewTerm();
      leader.group().unfence();
      member.awaitCaughtUpWith(leader);
    }
    purge(leader.lastIndex() - 2);
    assertTrue(leader.division().getRaftLog().getStartIndex() > 0);

    leader.restartAppender();

    var info = leader.division().getInfo();
    await()
        .until(() -> requested.isDone() || info.getFollowerNextIndices()[0] > leader.lastIndex());
    assertFalse(requested.isDone(), "the member was told to fetch a snapshot");
  }

  /**
   * Restarts the leader's Raft member, which starts a new log segment. The fence keeps its entries
   * from the other member. Returns the last index of the previous term.
   */
  private long fenceAndStartANewTerm() throws IOException {
    leader.group().fence("the test");
    long last = leader.lastIndex();
    leader.group().division().stop();
    leader.group().division().start();
    await().until(() -> leader.division().getInfo().isLeaderReady());
    return last;
  }

  private void purge(long index) throws Exception {
    leader.awaitCaughtUpWith(leader);
    var _ = leader.group().callbacks().local().state().query(Engine::flush);
    leader.division().getRaftLog().purge(index).get(10, TimeUnit.SECONDS);
  }
}
