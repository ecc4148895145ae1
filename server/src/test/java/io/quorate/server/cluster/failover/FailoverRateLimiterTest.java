package io.quorate.server.cluster.failover;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class FailoverRateLimiterTest {
  private static final long SECOND = 1_000_000_000;
  private final FailoverRateLimiter damper = new FailoverRateLimiter();

  @Test
  void allowsOneElectionPerLeaderAndTerm() {
    assertTrue(damper.tryAcquire("x", 7, 1, 0));
    assertFalse(damper.tryAcquire("x", 7, 1, 60 * SECOND));
    assertFalse(damper.tryAcquire("x", 7, 2, 60 * SECOND));
    assertTrue(damper.tryAcquire("y", 7, 1, 0));
  }

  @Test
  void rateLimitsElectionsAgainstTheSameProcess() {
    assertTrue(damper.tryAcquire("x", 7, 1, 0));
    assertFalse(damper.tryAcquire("x", 9, 1, 2 * SECOND));
    assertTrue(damper.tryAcquire("x", 9, 1, 4 * SECOND));
  }

  @Test
  void doesNotRateLimitElectionsAgainstARestartedProcess() {
    assertTrue(damper.tryAcquire("x", 7, 1, 0));
    assertTrue(damper.tryAcquire("x", 9, 2, SECOND));
  }
}
