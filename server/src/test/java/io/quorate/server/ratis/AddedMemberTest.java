package io.quorate.server.ratis;

import static io.quorate.server.ratis.TestGroup.division;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.server.concurrent.BackgroundTask;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests with real Ratis servers that a new learner counts as a member immediately and does not
 * block later membership changes.
 */
@Tag("integration")
class AddedMemberTest {
  @TempDir Path directory;

  private TestGroup group;

  @BeforeEach
  void start() {
    group = new TestGroup(directory, Duration.ofMillis(75), TestRatis::host);
  }

  @AfterEach
  void stop() throws IOException {
    group.close();
  }

  @Test
  void aStoppedLearnerDoesNotBlockTheNextChange() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var c = TestRatis.peer("c", TestRatis.freePort());
    var leader = group.start(a, List.of(a), List.of());
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    var requests = new RaftAdminRequestFactory("a", RaftGroupId.valueOf(TestGroup.ID));

    var second = group.start(b, List.of(a), List.of(b));
    changeMembership(leader, requests.setConfiguration(List.of(a), List.of(b)));
    awaitCaughtUp(leader, second);
    group.stop(second);

    group.start(c, List.of(a), List.of(c));
    changeMembership(leader, requests.setConfiguration(List.of(a), List.of(b, c)));

    // The leader must still replicate to the learner that was down.
    var restarted = group.start(b, List.of(a), List.of(b));
    awaitCaughtUp(leader, restarted);
  }

  /**
   * Runs with and without write load, because Ratis rechecks a pending membership change only when
   * a new member acknowledges entries or when the leader is idle.
   */
  @ParameterizedTest(name = "one write every {0} ms")
  @ValueSource(longs = {5, 3_600_000})
  void anUnresponsiveLearnerDoesNotBlockTheNextChange(long writeIntervalMs) throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var unresponsive = TestRatis.peer("b", TestRatis.freePort());
    var c = TestRatis.peer("c", TestRatis.freePort());
    var leader = group.start(a, List.of(a), List.of());
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    var requests = new RaftAdminRequestFactory("a", RaftGroupId.valueOf(TestGroup.ID));
    var entries = new PendingEntries(new RaftExceptionTranslator(() -> ""));
    var entry = new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop())));
    try (var _ =
        new BackgroundTask(
                "writes",
                () -> {
                  var committed = entries.add();
                  entries.submit(division(leader), entry, committed);
                  committed.get(10, TimeUnit.SECONDS);
                })
            .every(Duration.ofMillis(writeIntervalMs))) {
      changeMembership(leader, requests.setConfiguration(List.of(a), List.of(unresponsive)));

      var added = group.start(c, List.of(a), List.of(c));
      changeMembership(leader, requests.setConfiguration(List.of(a), List.of(c)));
      var index = division(leader).getInfo().getLastAppliedIndex();
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> division(added).getInfo().getLastAppliedIndex() >= index);
    }
  }

  private static void changeMembership(RaftServer leader, SetConfigurationRequest request)
      throws Exception {
    var reply = leader.setConfigurationAsync(request).get(30, TimeUnit.SECONDS);
    assertTrue(reply.isSuccess(), reply::toString);
  }

  private static void awaitCaughtUp(RaftServer leader, RaftServer other) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () ->
                division(other).getInfo().getLastAppliedIndex()
                    == division(leader).getInfo().getLastAppliedIndex());
  }
}
