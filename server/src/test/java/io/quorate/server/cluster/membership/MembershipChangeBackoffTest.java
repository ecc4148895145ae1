package io.quorate.server.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MembershipChangeBackoffTest {
  // The fake clock starts below zero, because System.nanoTime() may be negative.
  private long nanos = -1_000_000_000_000L;
  private final MembershipChangeBackoff backoff = new MembershipChangeBackoff(() -> nanos);

  private void advanceMillis(long ms) {
    nanos += TimeUnit.MILLISECONDS.toNanos(ms);
  }

  @Test
  void doublesTheDelayAfterEachFailureUpToTheMaximum() {
    assertTrue(backoff.mayTry("d"));
    for (long delay : new long[] {500, 1_000, 2_000, 4_000, 8_000, 8_000, 8_000}) {
      backoff.recordFailure("d", "no");
      advanceMillis(delay / 2 - 1);
      assertFalse(backoff.mayTry("d"), "before half of " + delay);
      assertTrue(backoff.mayTry("e"));
      advanceMillis(delay / 2 + 1);
      assertTrue(backoff.mayTry("d"), "after " + delay);
    }
  }

  @Test
  void addsJitterToTheDelay() {
    long shortest = Long.MAX_VALUE;
    long longest = 0;
    for (int i = 0; i < 64; i++) {
      MembershipChangeBackoff fresh = new MembershipChangeBackoff(() -> nanos);
      fresh.recordFailure("d", "no");
      long waited = 0;
      for (; !fresh.mayTry("d"); waited++) {
        advanceMillis(1);
      }
      shortest = Math.min(shortest, waited);
      longest = Math.max(longest, waited);
    }
    assertTrue(shortest < longest, "always " + shortest + " ms");
  }

  @Test
  void waitingAllowsAnImmediateRetryAndKeepsTheFailureCount() {
    backoff.recordFailure("d", "no");
    advanceMillis(500);
    backoff.recordWaiting("d", "d is behind");
    assertTrue(backoff.mayTry("d"));
    backoff.recordFailure("d", "no");
    advanceMillis(499);
    assertFalse(backoff.mayTry("d"), "the second failure");
  }

  @Test
  void reportsTheLatestReason() {
    assertEquals(Optional.empty(), backoff.reason("d"));
    backoff.recordFailure("d", "no");
    backoff.recordWaiting("d", "d is behind");
    backoff.recordFailure("e", "never");
    assertEquals(Map.of("d", "d is behind", "e", "never"), backoff.reasons());
    backoff.remove("d");
    assertEquals(Optional.empty(), backoff.reason("d"));
    assertEquals(Optional.of("never"), backoff.reason("e"));
  }
}
