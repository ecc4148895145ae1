package io.quorate.server.ratis;

import static io.quorate.server.ratis.TestGroup.division;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests with real Ratis servers that the leader's log appender does not spin while a follower is
 * down.
 */
@Tag("integration")
class SilentFollowerTest {
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(1);

  @TempDir Path directory;

  @Test
  void appenderSleepsWhenThereIsNothingToSend() throws Exception {
    try (var group = new TestGroup(directory, HEARTBEAT_INTERVAL, TestRatis::host)) {
      var a = TestRatis.peer("a", TestRatis.freePort());
      var b = TestRatis.peer("b", TestRatis.freePort());
      var follower = group.start(b, List.of(a), List.of(b));
      var leader = group.start(a, List.of(a), List.of(b));
      Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
      Awaitility.await()
          .until(() -> division(follower).getRaftLog().getLastEntryTermIndex() != null);
      group.stop(follower);
      // Watch the leader for three heartbeat intervals, so that the check includes the first failed
      // heartbeat.
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .during(HEARTBEAT_INTERVAL.multipliedBy(3))
          .pollInterval(Duration.ofMillis(100))
          .until(() -> appender().getState() == Thread.State.TIMED_WAITING);
    }
  }

  private static Thread appender() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().matches("a@.*->b-.*Appender.*"))
        .findFirst()
        .orElseThrow();
  }
}
