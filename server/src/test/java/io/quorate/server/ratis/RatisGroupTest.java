package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.Engine;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.Role;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateMachineResources;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests one member of a group with only Ratis and a state machine, without the rest of the server.
 */
class RatisGroupTest {
  /** An election timeout that is longer than any test, so that no leader is elected. */
  private static final Duration NEVER = Duration.ofSeconds(30);

  private final Ticker ticker = new Ticker();
  private final Semaphore openings = new Semaphore(1);
  private final RaftServerHost host;
  private final RatisGroup replicator;

  RatisGroupTest(@TempDir Path directory) throws IOException {
    var a = TestRatis.peer("a", TestRatis.freePort());
    var b = TestRatis.peer("b", TestRatis.freePort());
    var settings =
        TestRatis.settings(
            directory.resolve("raft"), Integer.parseInt(a.raft().replaceFirst(".*:", "")), NEVER);
    host = TestRatis.host("a", settings);
    replicator =
        new RatisGroup(
            host,
            settings,
            GroupSpec.bootstrap(new UUID(7, 8).toString(), List.of(a, b)),
            new StateMachineResources(
                new LocalState(Runnable::run),
                () -> {
                  openings.acquireUninterruptibly();
                  return Engine.open(directory.resolve("state"), StoreOptions.SMALL);
                },
                new NoSnapshots()),
            new ReplicationTracker(Runnable::run),
            new PeerAddressRegistry(List.of()),
            ticker);
  }

  @AfterEach
  void stop() throws IOException {
    // A failed test may have left the Raft member blocked in startup, so release it.
    openings.release();
    replicator.close();
    host.close();
    ticker.close();
  }

  @Test
  void handlesAnElectionWonBeforeStartupCompletes() throws Exception {
    BlockingQueue<Role> roles = new LinkedBlockingQueue<>();
    replicator.onLeadershipChange(() -> roles.add(replicator.leadership().role()));
    // This early callback must not throw, because Ratis would then close the Raft member.
    replicator.callbacks().leaderReady();
    assertEquals(Role.NONE, roles.poll(10, TimeUnit.SECONDS));
    replicator.start();
    Role role;
    // Skip the notifications that report only the new membership and no role yet.
    do {
      role = roles.poll(10, TimeUnit.SECONDS);
    } while (role == Role.NONE);
    assertEquals(Role.FOLLOWER, role, "listeners are notified once the role is known");
  }

  @Test
  void resumesAnAbandonedStartOfTheDivision() throws Exception {
    replicator.start();
    RaftMemberLifecycle division = replicator.division();
    division.stop();

    // The interrupt makes start() give up without waiting for its timeout.
    Thread.currentThread().interrupt();
    assertThrows(IOException.class, division::start);
    assertTrue(Thread.interrupted());
    assertTrue(division.isStopped());

    openings.release();
    division.start();
    assertEquals(Role.FOLLOWER, replicator.leadership().role());
  }
}
