package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests one member of a group with only Ratis and a state machine, without the rest of the server.
 */
@Tag("integration")
class RatisGroupTest {
  @AutoClose private final StandaloneRaftHost host;
  private final Semaphore openings = new Semaphore(1);
  private final RatisGroup replicator;

  RatisGroupTest(@TempDir Path directory) throws IOException {
    host = new StandaloneRaftHost(directory);
    replicator =
        host.create(
            host.voters("a", "b"),
            () -> {
              openings.acquireUninterruptibly();
              return host.openState();
            });
  }

  /** A failed test may have left the Raft member blocked in startup. */
  @AfterEach
  void releaseTheMember() {
    openings.release();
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
