package io.quorate.server.ratis;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.cluster.ReplicatedSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.server.impl.RoleAssignment;
import org.apache.ratis.thirdparty.io.netty.util.internal.ThreadExecutorMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests with two voters that no work is lost where a thread is not woken up. The election timeout
 * is so long that Ratis' periodic checks cannot hide a missed event.
 */
class ThreadHandoffsIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  /** For each successful reply to entries, by index, whether it was built on an event loop. */
  private final Map<Long, Boolean> repliedOnEventLoop = new ConcurrentHashMap<>();

  private RaftMember leader;
  private RaftMember follower;

  @BeforeEach
  void start() throws IOException {
    var cluster =
        clusters.create(
            Cluster.named("thread-handoffs")
                .inProcess()
                .nodes(2)
                .set("raft.heartbeat_interval", "50ms")
                .set("raft.election_timeout_min", "5m")
                .set("raft.election_timeout_max", "10m"));
    cluster.node(2).intercept(RaftMember.observer(this::recordReply));
    cluster.nodes().forEach(ClusterNode::start);
    leader = RaftMember.of(cluster.node(1));
    follower = RaftMember.of(cluster.node(2));
    assertTrue(RoleAssignment.campaign(leader.division(), 0));
    cluster.nodes().forEach(ClusterNode::awaitReady);
    // Wait for the last entries that a new cluster writes, so that they cannot hide a missed event.
    await().until(this::hasAppliedInitialEntries);
    await().during(Duration.ofMillis(300)).until(this::isIdle);
  }

  private boolean hasAppliedInitialEntries() {
    try (var view = leader.group().callbacks().local().state().view()) {
      return view.nodes().size() == 2
          && !view.elections(1).isEmpty()
          && !view.settings().equals(ReplicatedSettings.DEFAULT);
    }
  }

  private boolean isIdle() {
    return follower.group().commitIndex() == leader.lastIndex();
  }

  private void recordReply(Object message) {
    if (message instanceof AppendEntriesReplyProto reply
        && !reply.getIsHearbeat()
        && reply.getMatchIndex() > 0) {
      repliedOnEventLoop.put(reply.getMatchIndex(), ThreadExecutorMap.currentExecutor() != null);
    }
  }

  @Test
  void commitsWhetherTheLeaderOrTheFollowerFsyncsLast() throws Exception {
    try (var stall = leader.stallDisk()) {
      var write = leader.write();
      await().until(() -> leader.group().matchIndex(follower.group().self()) == leader.lastIndex());
      assertFalse(write.isDone());
      stall.end();
      write.get(30, TimeUnit.SECONDS);
    }
    try (var stall = follower.stallDisk()) {
      var write = leader.write();
      await().until(() -> leader.division().getRaftLog().getFlushIndex() == leader.lastIndex());
      assertFalse(write.isDone());
      stall.end();
      write.get(30, TimeUnit.SECONDS);
    }
  }

  @Test
  void acknowledgmentThatCommitsNothingContinuesALeadershipTransfer() {
    try (var _ = leader.stallDisk();
        var followerStall = follower.stallDisk()) {
      var _ = leader.write();
      var _ = leader.group().transferLeadership(follower.group().self(), Duration.ofMinutes(5));
      followerStall.end();
      await().until(() -> follower.group().leadership().isLeader());
    }
  }

  /** The reply might block if the follower has more than eight later entries to write. */
  @Test
  void followerRepliesOnAnEventLoopUnlessThatMightBlock() {
    for (int backlog : List.of(0, 9)) {
      await().until(this::isIdle);
      // Fill the leader's window first, so that the backlog is sent in one request.
      try (var fullWindow = follower.stallDisk()) {
        sendAppends(RatisProperties.OUTSTANDING_APPENDS - 1);
        try (var stall = follower.stallDisk()) {
          sendAppends(1);
          long index = leader.lastIndex();
          try (var _ = follower.stallDisk()) {
            for (int i = 0; i < backlog; i++) {
              var _ = leader.write();
            }
            fullWindow.end();
            await().until(() -> follower.lastIndex() >= index + backlog);
            stall.end();
            await().until(() -> repliedOnEventLoop.containsKey(index));
            assertEquals(backlog == 0, repliedOnEventLoop.get(index));
          }
        }
      }
    }
  }

  private void sendAppends(int count) {
    for (int i = 0; i < count; i++) {
      var _ = leader.write();
      await().until(() -> follower.lastIndex() == leader.lastIndex());
    }
  }
}
