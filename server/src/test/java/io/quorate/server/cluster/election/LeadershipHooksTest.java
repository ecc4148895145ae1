package io.quorate.server.cluster.election;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.election.LeadershipHooks.Leading;
import io.quorate.server.cluster.election.LeadershipHooks.Observation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(20)
class LeadershipHooksTest {
  private static final NodeProfile PROFILE =
      new NodeProfile("c", "a", "a:0", "a:1", "a:2", new TreeMap<>(), "voter", "0.1.0");

  @TempDir private Path root;

  private LeadershipHooks hooks() {
    var log = root.resolve("log");
    return new LeadershipHooks(
        "echo up $QUORATE_TERM >>" + log,
        "echo down $QUORATE_TERM >>" + log,
        PROFILE,
        root.resolve("promoted"),
        () -> Observation.UNDECIDED);
  }

  private static Observation primary(long term, boolean canCommit) {
    return new Leading(true, 1, term, canCommit);
  }

  private void awaitLog(LeadershipHooks hooks, Observation role, String... lines) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .untilAsserted(() -> {
          hooks.update(role);
          assertEquals(List.of(lines), log());
        });
  }

  private List<String> log() throws IOException {
    var log = root.resolve("log");
    return Files.exists(log) ? Files.readAllLines(log) : List.of();
  }

  @Test
  void aPrimaryThatCannotCommitRunsNoHook() throws Exception {
    try (var hooks = hooks()) {
      hooks.update(primary(1, false));
      hooks.update(Observation.DEMOTED);
    }
    assertEquals(List.of(), log());
  }

  @Test
  void aPrimaryKeepsItsRoleInANewTermAndWithoutReplicasUntilItStops() throws Exception {
    try (var hooks = hooks()) {
      awaitLog(hooks, primary(1, true), "up 1");
      hooks.update(primary(2, false));
      hooks.update(primary(2, true));
    }
    assertEquals(List.of("up 1", "down 1"), log());
  }

  @Test
  void aLeaderThatIsElectedAgainRunsBothHooks() {
    try (var hooks = hooks()) {
      awaitLog(hooks, new Leading(false, 1, 1, true), "up 1");
      awaitLog(hooks, new Leading(false, 1, 3, true), "up 1", "down 1", "up 3");
    }
  }

  @Test
  void aRepeatWaitsUntilAWriteCouldCommit() throws Exception {
    try (var hooks = hooks()) {
      awaitLog(hooks, primary(1, true), "up 1");
      hooks.repeatPromotion();
      hooks.update(primary(2, false));
      awaitLog(hooks, primary(3, true), "up 1", "up 3");
    }
  }

  @Test
  void afterACrashOnDemotionRunsOnceAnotherNodeIsKnownToLead() throws Exception {
    // This first instance is deliberately never closed, which simulates a crash.
    awaitLog(hooks(), primary(1, true), "up 1");
    try (var restarted = hooks()) {
      restarted.update(Observation.UNDECIDED);
      restarted.update(primary(2, false));
      assertEquals(List.of("up 1"), log());
      restarted.update(Observation.DEMOTED);
      restarted.update(Observation.DEMOTED);
    }
    assertEquals(List.of("up 1", "down"), log());
    assertFalse(Files.exists(root.resolve("promoted")));
  }
}
