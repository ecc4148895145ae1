package io.quorate.server.raft.ratis;

import static io.quorate.server.raft.ratis.TestGroup.division;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.server.concurrent.PeriodicTask;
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

/** A learner counts as a member at once, on Ratis as we set it up. */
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
  void oneThatIsDownDoesNotHoldUpTheNext() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var c = TestRatis.peer("c", TestRatis.freePort());
    var leader = group.start(a, List.of(a), List.of());
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    var requests = new RaftRequests("a", RaftGroupId.valueOf(TestGroup.ID));

    var second = group.start(b, List.of(a), List.of(b));
    change(leader, requests.setConfiguration(List.of(a), List.of(b)));
    awaitSame(leader, second);
    group.stop(second);

    group.start(c, List.of(a), List.of(c));
    change(leader, requests.setConfiguration(List.of(a), List.of(b, c)));

    // And the leader still sends to the one that was down.
    var again = group.start(b, List.of(a), List.of(b));
    awaitSame(leader, again);
  }

  /**
   * Whatever the leader is busy with: Ratis looks after a change when a new member acknowledges
   * entries, or when there has been nothing else to do.
   */
  @ParameterizedTest(name = "a write each {0} ms")
  @ValueSource(longs = {5, 3_600_000})
  void oneThatNeverAnswersDoesNotHoldUpTheNext(long pause) throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var silent = TestRatis.peer("b", TestRatis.freePort());
    var c = TestRatis.peer("c", TestRatis.freePort());
    var leader = group.start(a, List.of(a), List.of());
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    var requests = new RaftRequests("a", RaftGroupId.valueOf(TestGroup.ID));
    var entries = new PendingEntries(new RaftFailures(() -> ""));
    var entry = new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop())));
    try (var _ =
        new PeriodicTask(
            "writes",
            Duration.ofMillis(pause),
            () -> {
              var committed = entries.add();
              entries.submit(division(leader), entry, committed);
              committed.get(10, TimeUnit.SECONDS);
            })) {
      change(leader, requests.setConfiguration(List.of(a), List.of(silent)));

      var added = group.start(c, List.of(a), List.of(c));
      change(leader, requests.setConfiguration(List.of(a), List.of(c)));
      var index = division(leader).getInfo().getLastAppliedIndex();
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> division(added).getInfo().getLastAppliedIndex() >= index);
    }
  }

  private static void change(RaftServer leader, SetConfigurationRequest request) throws Exception {
    var reply = leader.setConfigurationAsync(request).get(30, TimeUnit.SECONDS);
    assertTrue(reply.isSuccess(), reply::toString);
  }

  private static void awaitSame(RaftServer leader, RaftServer other) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () ->
                division(other).getInfo().getLastAppliedIndex()
                    == division(leader).getInfo().getLastAppliedIndex());
  }
}
