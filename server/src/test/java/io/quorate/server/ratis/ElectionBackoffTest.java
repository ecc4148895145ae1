package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class ElectionBackoffTest {
  private final ElectionBackoff backoff = new ElectionBackoff();
  private long term = 5;
  private long commit = 100;
  private long nanos;
  private boolean hasLeader = true;

  private int poll() {
    return backoff.poll(term, commit, hasLeader, false, nanos);
  }

  private int nextTerm(long committed) {
    commit += committed;
    term++;
    return poll();
  }

  @Test
  void timeoutsGrowWithoutProgressAndShrinkUnderAStableLeader() {
    assertEquals(1, poll());
    int[] factors = new int[12];
    for (int i = 0; i < factors.length; i++) {
      // Every other term commits one entry. This does not count as progress, because a new leader
      // always appends one entry of its own.
      factors[i] = nextTerm(i % 2);
    }
    assertEquals("1 1 2 2 4 4 8 8 16 16 16 16", format(factors));
    for (int i = 0; i < factors.length; i++) {
      nanos += ElectionBackoff.STABLE_PERIOD.toNanos() / 2;
      factors[i] = poll();
    }
    assertEquals("16 8 8 4 4 2 2 1 1 1 1 1", format(factors));
  }

  @Test
  void aLeaderlessTermDoesNotCountAsStable() {
    poll();
    while (nextTerm(0) < 4) {
      nanos++;
    }
    hasLeader = false;
    nanos += 10 * ElectionBackoff.STABLE_PERIOD.toNanos();
    assertEquals(4, poll());
    hasLeader = true;
    nanos += ElectionBackoff.STABLE_PERIOD.toNanos();
    assertEquals(2, poll());
  }

  private static String format(int[] factors) {
    return String.join(" ", java.util.Arrays.stream(factors).mapToObj(Integer::toString).toList());
  }

  @Test
  void doesNotBackOffWhileLeadersCommitWrites() {
    poll();
    for (int i = 0; i < 20; i++) {
      assertEquals(1, nextTerm(i % 3 == 0 ? 10 : 0));
    }
  }

  @Test
  void doesNotBackOffAfterAJumpToAHigherTerm() {
    poll();
    term = 80;
    assertEquals(1, poll());
  }

  @Test
  void doublesTheTimeoutWhileReplaying() {
    assertEquals(2, backoff.poll(term, commit, hasLeader, true, nanos));
    assertEquals(1, poll());
  }
}
