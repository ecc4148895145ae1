package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.cluster.FakeReplicator;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CheckQuorumTest {
  private static final long MS = 1_000_000;
  private final FakeReplicator replicator = new FakeReplicator("a").voters("a", "b", "c");
  private final AtomicInteger changes = new AtomicInteger();
  private final CheckQuorum checkQuorum =
      new CheckQuorum(replicator, () -> Duration.ofMillis(300), changes::incrementAndGet);

  @Test
  void isolatesALeaderWithoutResponsesOnlyAfterTheTimeout() {
    replicator.lead(5).unresponsive("b", "c");
    checkQuorum.poll(0);
    checkQuorum.poll(299 * MS);
    assertFalse(checkQuorum.isIsolatedIn(5));
    checkQuorum.poll(300 * MS);
    assertTrue(checkQuorum.isIsolatedIn(5));
    assertFalse(checkQuorum.isIsolatedIn(6));
    assertEquals(1, changes.get());
  }

  @Test
  void oneResponsiveFollowerOfTwoIsAMajority() {
    replicator.lead(5).unresponsive("b").caughtUp("c");
    checkQuorum.poll(0);
    checkQuorum.poll(999 * MS);
    assertFalse(checkQuorum.isIsolatedIn(5));
  }

  @Test
  void isolationEndsWhenFollowersRespondOrLeadershipIsLost() {
    replicator.lead(5).unresponsive("b", "c");
    checkQuorum.poll(0);
    checkQuorum.poll(300 * MS);
    replicator.caughtUp("b");
    checkQuorum.poll(310 * MS);
    assertFalse(checkQuorum.isIsolatedIn(5));
    replicator.unresponsive("b");
    checkQuorum.poll(320 * MS);
    assertTrue(checkQuorum.isIsolatedIn(5));
    replicator.follow("b", 6);
    checkQuorum.poll(330 * MS);
    assertFalse(checkQuorum.isIsolatedIn(5));
    assertEquals(4, changes.get());
  }

  @Test
  void recordsWhenTheQuorumWasLostInATerm() {
    replicator.lead(5).unresponsive("b", "c");
    checkQuorum.poll(0);
    checkQuorum.poll(310 * MS);
    assertEquals(10 * MS, checkQuorum.quorumLostSinceNanos(5));
    replicator.caughtUp("b");
    checkQuorum.poll(312 * MS);
    assertEquals(
        10 * MS,
        checkQuorum.quorumLostSinceNanos(5),
        "a single reply may only be reporting a new leader");
    checkQuorum.poll(610 * MS);
    assertEquals(
        0,
        checkQuorum.quorumLostSinceNanos(5),
        "the leader has regained contact with the majority");
    replicator.unresponsive("b");
    checkQuorum.poll(615 * MS);
    replicator.follow("b", 6);
    checkQuorum.poll(620 * MS);
    assertEquals(315 * MS, checkQuorum.quorumLostSinceNanos(5));
    assertEquals(0, checkQuorum.quorumLostSinceNanos(6));
    replicator.lead(7).caughtUp("b");
    checkQuorum.poll(630 * MS);
    assertEquals(
        315 * MS,
        checkQuorum.quorumLostSinceNanos(5),
        "the time is kept until the next quorum loss");
    assertEquals(0, checkQuorum.quorumLostSinceNanos(7));
  }

  @Test
  void neverIsolatesASoleVoter() {
    FakeReplicator soleVoter = new FakeReplicator("a").voters("a").lead(5);
    CheckQuorum soleVoterCheck =
        new CheckQuorum(soleVoter, () -> Duration.ofMillis(300), changes::incrementAndGet);
    soleVoterCheck.poll(0);
    soleVoterCheck.poll(999 * MS);
    assertFalse(soleVoterCheck.isIsolatedIn(5));
  }
}
