package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ReplicationTracker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.ratis.server.RaftServer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a single-node cluster starts and stops quickly, since test suites do both many times.
 */
class SingleVoterTest {
  /** An election timeout that is longer than any test. */
  private static final Duration NEVER = Duration.ofMinutes(5);

  private static final Duration RATIS_QUIET_PERIOD = Duration.ofSeconds(2);

  @TempDir Path directory;

  @Test
  void becomesLeaderWithoutWaitingForAnElectionTimeout() throws IOException {
    var self = TestRatis.peer("a", TestRatis.freePort());
    var port = Integer.parseInt(self.raft().replaceFirst(".*:", ""));
    var group = GroupSpec.bootstrap(TestGroup.ID.toString(), List.of(self));
    RaftServer server =
        TestRatis.start(
            "a",
            group,
            new RaftServerHost.HostedGroup(
                TestRatis.settings(directory.resolve("raft"), port, NEVER),
                TestRatis.host(directory.resolve("state")),
                new ReplicationTracker(Runnable::run),
                _ -> Optional.empty(),
                new DiskFence(),
                () -> false,
                List.of()));
    try (server) {
      Awaitility.await().until(() -> TestGroup.division(server).getInfo().isLeader());
    }
  }

  @Test
  void closesWithoutTheDefaultQuietPeriod() {
    // Try several times, because a single close can be slow on a busy machine.
    assertTrue(
        IntStream.range(0, 5).anyMatch(round -> timeToClose().compareTo(RATIS_QUIET_PERIOD) < 0),
        "every server took at least " + RATIS_QUIET_PERIOD + " to close");
  }

  private Duration timeToClose() {
    try {
      var settings = TestRatis.settings(directory.resolve("raft"), TestRatis.freePort(), NEVER);
      var host = TestRatis.host("a", settings);
      long begin = System.nanoTime();
      host.close();
      return Duration.ofNanos(System.nanoTime() - begin);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
