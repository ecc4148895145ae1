package io.quorate.server.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ReplicationTracker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.ratis.server.RaftServer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of one starts and stops in a moment: tests do it again and again. */
class SingleVoterTest {
  /** Longer than any test. */
  private static final Duration NEVER = Duration.ofMinutes(5);

  private static final Duration QUIET_OF_RATIS = Duration.ofSeconds(2);

  @TempDir Path directory;

  @Test
  void itDoesNotWaitForALeaderToCall() throws IOException {
    var self = TestRatis.peer("a", TestRatis.freePort());
    var port = Integer.parseInt(self.raft().replaceFirst(".*:", ""));
    var group = GroupSpec.founded(TestGroup.ID.toString(), List.of(self));
    RaftServer server =
        TestRatis.start(
            "a",
            group,
            new RatisHost.Hosted(
                TestRatis.settings(directory.resolve("raft"), port, NEVER),
                TestRatis.host(directory.resolve("state")),
                new ReplicationTracker(Runnable::run),
                new DiskFence(),
                () -> false,
                List.of()));
    try (server) {
      Awaitility.await().until(() -> TestGroup.division(server).getInfo().isLeader());
    }
  }

  @Test
  void itsSocketsEndWithoutAQuietPeriod() {
    // On a busy machine one may take as long all the same.
    assertTrue(
        IntStream.range(0, 5).anyMatch(round -> closing().compareTo(QUIET_OF_RATIS) < 0),
        "each server took " + QUIET_OF_RATIS + " to close");
  }

  private Duration closing() {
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
