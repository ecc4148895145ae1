package io.quorate.server.ratis;

import static io.quorate.server.ratis.TestGroup.division;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.ratis.StateMachineHost;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a leader with a purged log tells a member to fetch a snapshot. */
class PurgedLogTest {
  @TempDir Path directory;

  private final CompletableFuture<Long> requested = new CompletableFuture<>();

  private final AtomicBoolean failAppender = new AtomicBoolean();
  private volatile @Nullable Thread failedAppender;
  private TestGroup group;

  @BeforeEach
  void start() {
    group = new TestGroup(directory, Duration.ofMillis(75), this::host);
  }

  /**
   * Returns a state machine host that records the log index in the leader's InstallSnapshot
   * notification, and downloads no snapshot.
   */
  private StateMachineHost host(Path state) {
    var real = TestRatis.host(state);
    return (StateMachineHost)
        Proxy.newProxyInstance(
            StateMachineHost.class.getClassLoader(),
            new Class<?>[] {StateMachineHost.class},
            (_, method, arguments) -> {
              if (method.getName().equals("fetchSnapshot")) {
                requested.complete((Long) arguments[0]);
                return new CompletableFuture<>();
              }

              if (Thread.currentThread().getName().endsWith("LogAppenderDaemon")
                  && failAppender.getAndSet(false)) {
                failedAppender = Thread.currentThread();
                throw new IllegalStateException("injected failure of the appender");
              }
              return method.invoke(real, arguments);
            });
  }

  @AfterEach
  void stop() throws IOException {
    group.close();
  }

  @Test
  void memberFetchesASnapshot() throws Exception {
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

    // Hold the lock that Ratis takes to change the term, to verify that the leader can send the
    // InstallSnapshot notification without that lock.
    synchronized (division(restarted)) {
      group.fence.lower();
      // The leader must request a snapshot that covers the first entry remaining in its purged
      // log. The member would decline an older snapshot as unnecessary, and would then never catch
      // up.
      assertEquals(last + 2, requested.get(30, TimeUnit.SECONDS));
    }
  }

  @Test
  void restartedAppenderDoesNotRequestASnapshot() throws Exception {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var member = division(group.start(b, List.of(a), List.of(b)));
    // Each term writes one entry to a new log segment.
    for (int term = 1; term <= 3; term++) {
      var server = group.start(a, List.of(a), List.of(b));
      var leader = division(server);
      Awaitility.await().until(() -> leader.getInfo().isLeaderReady());
      long last = leader.getRaftLog().getNextIndex() - 1;
      Awaitility.await().until(() -> member.getInfo().getLastAppliedIndex() == last);
      if (term < 3) {
        group.stop(server);
        continue;
      }
      leader.getRaftLog().purge(last - 2).get(10, TimeUnit.SECONDS);
      assertTrue(leader.getRaftLog().getStartIndex() > 0);

      failAppender.set(true);
      Awaitility.await().until(() -> failedAppender != null && !failedAppender.isAlive());
      Awaitility.await()
          .until(() -> requested.isDone() || leader.getInfo().getFollowerNextIndices()[0] > last);
      assertFalse(requested.isDone(), "the member was told to fetch a snapshot");
    }
  }
}
