package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the race in which a learner receives its promotion to voter just as its election timer
 * thread wakes up. The leader is simulated, because a real one's heartbeats would wait for the
 * member's lock ahead of the promotion.
 */
@Timeout(
    value = 60,
    // A separate thread is needed, because a deadlock ignores interrupts.
    threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("integration")
class PromotedLearnerTest {
  @AutoClose private final StandaloneRaftHost host;
  private final RatisGroup learner;
  private final SimulatedLeader leader;

  PromotedLearnerTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory, "a", Duration.ofSeconds(1));
    learner = host.start(host.voters("leader").withLearner(host.self));
    leader = host.leader("leader", 1);
  }

  private RaftServer.Division division() {
    return Objects.requireNonNull(learner.division().current());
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
        RaftPeerConverter.of(List.of(host.peer("leader"), host.self), List.of()).stream()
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
