package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.Engine;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateMachineResources;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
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
    var settings = TestRatis.settings(directory.resolve("raft"), port, NEVER);
    var resources =
        new StateMachineResources(
            new LocalState(Runnable::run),
            () -> Engine.open(directory.resolve("state"), StoreOptions.SMALL),
            new NoSnapshots());
    try (var ticker = new Ticker();
        var host = TestRatis.host("a", settings);
        var member =
            new RatisGroup(
                host,
                settings,
                group,
                resources,
                new ReplicationTracker(Runnable::run),
                new PeerAddressRegistry(List.of()),
                ticker)) {
      member.start();
      Awaitility.await().until(() -> member.leadership().isLeader());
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
