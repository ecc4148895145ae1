package io.quorate.server.raft.ratis;

import static io.quorate.server.raft.ratis.TestGroup.division;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.TermIndex;
import io.quorate.ratis.StateMachineHost;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a member that reconnects to a leader whose purged log starts immediately after the member's
 * last entry.
 */
class PurgedLogTest {
  @TempDir Path directory;

  private final CompletableFuture<TermIndex> requested = new CompletableFuture<>();
  private TestGroup group;

  @BeforeEach
  void start() {
    group = new TestGroup(directory, Duration.ofMillis(75), this::host);
  }

  /**
   * Returns a host that records the first index in the leader's checkpoint notification and cannot
   * fetch a checkpoint.
   */
  private StateMachineHost host(Path state) {
    var real = TestRatis.host(state);
    return (StateMachineHost)
        Proxy.newProxyInstance(
            StateMachineHost.class.getClassLoader(),
            new Class<?>[] {StateMachineHost.class},
            (_, method, arguments) -> {
              if (method.getName().equals("fetchCheckpoint")) {
                requested.complete((TermIndex) arguments[1]);
              }
              return method.invoke(real, arguments);
            });
  }

  @AfterEach
  void stop() throws IOException {
    group.close();
  }

  @Test
  void memberFetchesACheckpoint() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var member = group.start(b, List.of(a), List.of(b));
    var leader = group.start(a, List.of(a), List.of(b));
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    var last = division(leader).getRaftLog().getNextIndex() - 1;
    Awaitility.await().until(() -> division(member).getInfo().getLastAppliedIndex() == last);
    group.stop(leader);

    // Block replication, so that the entries of the new term, which go to a new log segment, do
    // not reach the member.
    group.fence.raise("the test");
    var restarted = group.start(a, List.of(a), List.of(b));
    Awaitility.await().until(() -> division(restarted).getInfo().isLeaderReady());
    division(restarted).getRaftLog().purge(last).get(10, TimeUnit.SECONDS);
    assertEquals(last + 1, division(restarted).getRaftLog().getStartIndex());

    // Hold the lock that a term change takes; the appender must not wait for it.
    synchronized (division(restarted)) {
      group.fence.lower();
      // The checkpoint must include the leader's first entry, or the member would make no
      // progress.
      assertEquals(last + 2, requested.get(30, TimeUnit.SECONDS).index());
    }
  }
}
