package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.PromotedLearner;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the race in which a learner receives its promotion to voter just as its election timer
 * thread wakes up.
 */
@Timeout(
    value = 60,
    // A separate thread is needed, because a deadlock ignores interrupts.
    threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PromotedLearnerTest {
  private static final PeerAddress LEADER = TestRatis.peer("leader", 1);

  private final PeerAddress self;
  private final RaftServer server;
  private final SimulatedLeader leader;

  PromotedLearnerTest(@TempDir Path directory) throws IOException {
    int port = TestRatis.freePort();
    self = TestRatis.peer("learner", port);
    server =
        TestRatis.start(
            self.id(),
            GroupSpec.bootstrap(SimulatedLeader.GROUP.toString(), List.of(LEADER))
                .withLearner(self),
            new RaftServerHost.HostedGroup(
                TestRatis.settings(directory.resolve("raft"), port, Duration.ofSeconds(1)),
                TestRatis.host(directory.resolve("state")),
                new ReplicationTracker(Runnable::run),
                _ -> Optional.empty(),
                new DiskFence(),
                () -> true,
                List.of(new PromotedLearner(this::division))));
    leader = new SimulatedLeader(self.id(), port);
  }

  @AfterEach
  void stop() throws IOException {
    leader.close();
    server.close();
  }

  private RaftServer.Division division() {
    try {
      return server.getDivision(RaftGroupId.valueOf(SimulatedLeader.GROUP));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private Thread electionTimerThread() {
    var threads = new Thread[100];
    int count = division().getThreadGroup().enumerate(threads);
    return Arrays.stream(threads, 0, count)
        .filter(thread -> thread.getName().endsWith("FollowerState"))
        .findAny()
        .orElseThrow();
  }

  @Test
  void becomesAVoterWithoutDeadlock() throws Exception {
    // Send a heartbeat, so that the learner knows the leader.
    leader.append(List.of());
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
    assertTrue(division().getInfo().isListener());
    Thread timer = electionTimerThread();
    var voters =
        RaftPeerConverter.of(List.of(LEADER, self), List.of()).stream()
            .map(RaftPeer::getRaftPeerProto)
            .toList();
    // Hold the lock of the Ratis division (the local Raft member), so that first the append and
    // then the election timer thread block on it.
    synchronized (division()) {
      leader.append(
          List.of(
              LogEntryProto.newBuilder()
                  .setTerm(1)
                  .setIndex(0)
                  .setConfigurationEntry(RaftConfigurationProto.newBuilder().addAllPeers(voters))
                  .build()));
      while (timer.isAlive() && timer.getState() != Thread.State.BLOCKED) {
        Thread.onSpinWait();
      }
    }
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
    assertTrue(division().getInfo().isFollower());
    leader.append(List.of());
    assertEquals(AppendResult.SUCCESS, leader.reply().getResult());
  }
}
