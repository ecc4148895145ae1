package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.retry.Backoff;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RetryBudgetTest {
  private final RetryBudget budget = new RetryBudget(0);

  private int spendAll(long now) {
    var spent = 0;
    while (budget.tryAcquire(now)) {
      spent++;
    }
    return spent;
  }

  @Test
  void startsWith256Tokens() {
    assertEquals(256, spendAll(0));
  }

  @Test
  void refillsWithCallsAndTime() {
    var unused = spendAll(0);
    assertFalse(budget.tryAcquire(0));
    for (var i = 0; i < 6; i++) {
      budget.onCall();
    }
    assertTrue(budget.tryAcquire(0));
    assertEquals(10, spendAll(TimeUnit.SECONDS.toNanos(1)), 1);
  }

  @Test
  void backoffGrowsToItsMaximumWithJitter() {
    var backoff = new Backoff(5, 200);
    for (var count = 0; count < 70; count++) {
      var fullDelayMs = Math.min(200, 5L << Math.min(count, 20));
      var delay = backoff.delay(count);
      assertTrue(delay >= TimeUnit.MILLISECONDS.toNanos(fullDelayMs) / 2, () -> "" + delay);
      assertTrue(delay <= TimeUnit.MILLISECONDS.toNanos(fullDelayMs), () -> "" + delay);
    }
  }
}
