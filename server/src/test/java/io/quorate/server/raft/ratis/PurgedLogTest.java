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

/** A member comes back to a leader whose log begins right after what the member has. */
class PurgedLogTest {
  @TempDir Path directory;

  private final CompletableFuture<TermIndex> asked = new CompletableFuture<>();
  private TestGroup group;

  @BeforeEach
  void start() {
    group = new TestGroup(directory, Duration.ofMillis(75), this::host);
  }

  /** Tells what the leader's log begins with, and has no checkpoint. */
  private StateMachineHost host(Path state) {
    var real = TestRatis.host(state);
    return (StateMachineHost)
        Proxy.newProxyInstance(
            StateMachineHost.class.getClassLoader(),
            new Class<?>[] {StateMachineHost.class},
            (_, method, arguments) -> {
              if (method.getName().equals("fetchCheckpoint")) {
                asked.complete((TermIndex) arguments[1]);
              }
              return method.invoke(real, arguments);
            });
  }

  @AfterEach
  void stop() throws IOException {
    group.close();
  }

  @Test
  void itFetchesACheckpoint() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var member = group.start(b, List.of(a), List.of(b));
    var leader = group.start(a, List.of(a), List.of(b));
    Awaitility.await().until(() -> division(leader).getInfo().isLeaderReady());
    var last = division(leader).getRaftLog().getNextIndex() - 1;
    Awaitility.await().until(() -> division(member).getInfo().getLastAppliedIndex() == last);
    group.stop(leader);

    // The new term's entries are in a new file, and do not get to the member yet.
    group.fence.raise("the test");
    var again = group.start(a, List.of(a), List.of(b));
    Awaitility.await().until(() -> division(again).getInfo().isLeaderReady());
    division(again).getRaftLog().purge(last).get(10, TimeUnit.SECONDS);
    assertEquals(last + 1, division(again).getRaftLog().getStartIndex());

    synchronized (division(again)) { // as whoever changes the term does: nobody may wait for that
      group.fence.lower();
      // Of the first entry at least: with less the member would be where it was.
      assertEquals(last + 2, asked.get(30, TimeUnit.SECONDS).index());
    }
  }
}
