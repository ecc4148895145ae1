package io.quorate.server.ratis;

import static io.quorate.server.ratis.TestGroup.division;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests with real Ratis servers that a follower applies a write even if no further entry follows
 * it.
 */
class CommitPropagationTest {
  /**
   * A heartbeat interval so long that the follower cannot learn the commit index from a heartbeat
   * during the test. The follower is a learner, so the missing heartbeats do not trigger an
   * election.
   */
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofHours(1);

  @TempDir Path directory;

  private TestGroup group;

  @BeforeEach
  void start() {
    group = new TestGroup(directory, HEARTBEAT_INTERVAL, TestRatis::host);
  }

  @AfterEach
  void stop() throws IOException {
    group.close();
  }

  @Test
  void followerAppliesACommitWithoutAHeartbeat() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var follower = group.start(b, List.of(a), List.of(b));
    var leader = group.start(a, List.of(a), List.of(b));
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    var entries = new PendingEntries(new RaftExceptionTranslator(() -> ""));
    for (var write = 0; write < 10; write++) {
      var entry = new Entry(0, 0, List.of(ProposedCommand.of(new Command.Noop())));
      var committed = entries.add();
      entries.submit(division(leader), entry, committed);
      committed.get(10, TimeUnit.SECONDS);
      var applied = division(leader).getInfo().getLastAppliedIndex();
      Awaitility.await().until(() -> division(follower).getInfo().getLastAppliedIndex() >= applied);
    }
  }
}
