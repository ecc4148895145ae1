package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.concurrent.TimeInterval;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CheckQuorumTest {
  private static final long MS = 1_000_000;
  private final FakeReplicator replicator = new FakeReplicator("a").voters("a", "b", "c");
  private final AtomicInteger changes = new AtomicInteger();
  private final List<Duration> silences = new ArrayList<>();
  private final CheckQuorum checkQuorum = new CheckQuorum(silences::add, changes::incrementAndGet);
  private Duration timeout = Duration.ofMillis(300);

  private boolean isIsolatedAt(long ms) {
    checkQuorum.poll(replicator, timeout, ms * MS);
    return checkQuorum.isIsolatedIn(5);
  }

  /** Makes the follower's last reply appear to arrive exactly at the next poll. */
  private boolean isIsolatedAfterReplyAt(String follower, long ms) {
    replicator.lastReplyAges.put(follower, Duration.ZERO);
    boolean isolated = isIsolatedAt(ms);
    replicator.unresponsive(follower);
    return isolated;
  }

  @BeforeEach
  void lead() {
    replicator.lead(5).unresponsive("b", "c");
    assertFalse(isIsolatedAt(0));
  }

  @Test
  void isolatesALeaderWithoutResponsesOnlyAfterTheTimeout() {
    assertFalse(isIsolatedAt(299));
    assertTrue(isIsolatedAt(300));
    assertFalse(checkQuorum.isIsolatedIn(6));
    assertEquals(1, changes.get());
  }

  @Test
  void oneResponsiveFollowerOfTwoIsAMajority() {
    assertFalse(isIsolatedAfterReplyAt("c", 999));
  }

  @Test
  void oneResponsiveFollowerOfFourIsNotAMajority() {
    replicator.voters("a", "b", "c", "d", "e").unresponsive("b", "c", "d", "e");
    assertTrue(isIsolatedAfterReplyAt("c", 999));
  }

  @Test
  void isolationEndsWhenFollowersRespondOrLeadershipIsLost() {
    assertTrue(isIsolatedAt(300));
    assertFalse(isIsolatedAfterReplyAt("b", 310));
    assertTrue(isIsolatedAt(610));
    replicator.follow("b", 6);
    assertFalse(isIsolatedAt(620));
    assertEquals(4, changes.get());
  }

  @Test
  void theTimeSinceContactDependsOnNeitherTheTimeoutNorThePolls() {
    timeout = Duration.ofSeconds(2);
    assertFalse(isIsolatedAfterReplyAt("b", 100));
    assertFalse(isIsolatedAt(900));
    assertEquals(
        Optional.of(Duration.ofMillis(1400)), checkQuorum.sinceMajorityContact(5, 1500 * MS));
    assertEquals(Optional.empty(), checkQuorum.sinceMajorityContact(6, 1500 * MS));
  }

  @Test
  void reportsASilenceOnlyWhenItEnds() {
    assertFalse(isIsolatedAt(250));
    assertEquals(List.of(), silences);
    assertFalse(isIsolatedAfterReplyAt("b", 290));
    assertEquals(List.of(Duration.ofMillis(250)), silences);
  }

  @Test
  void forgetsALossOfQuorumAfterAFullTimeoutInContact() {
    assertTrue(isIsolatedAt(310));
    assertFalse(isIsolatedAfterReplyAt("b", 312));
    assertEquals(
        new TimeInterval(0, 310 * MS),
        checkQuorum.quorumLoss(5),
        "a single reply may only be reporting a new leader");
    assertFalse(isIsolatedAfterReplyAt("b", 610));
    assertNull(checkQuorum.quorumLoss(5));
  }

  @Test
  void aLossOfQuorumEndsWithTheFirstNewsOfALaterTerm() {
    assertTrue(isIsolatedAt(310));
    replicator.follow("", 5);
    assertFalse(isIsolatedAt(700));
    replicator.follow("", 6);
    assertFalse(isIsolatedAt(750));
    replicator.lead(7);
    assertFalse(isIsolatedAt(3000));
    assertEquals(new TimeInterval(0, 700 * MS), checkQuorum.quorumLoss(5));
    assertNull(checkQuorum.quorumLoss(7));
  }

  @Test
  void neverIsolatesASoleVoter() {
    replicator.voters("a");
    assertFalse(isIsolatedAt(999));
  }
}
