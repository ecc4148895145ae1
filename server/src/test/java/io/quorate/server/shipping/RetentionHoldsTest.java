package io.quorate.server.shipping;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RetentionHoldsTest {
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1_000);
  private final RetentionHolds holds = new RetentionHolds(nanos::get);

  @Test
  void aHoldLastsUntilItIsReleasedOrExpires() {
    holds.hold("a", 5);
    holds.hold("b", 7);
    holds.hold("c", 6);
    assertEquals(OptionalLong.of(5), holds.minIndex());
    holds.release("a");
    assertEquals(OptionalLong.of(6), holds.minIndex());
    nanos.addAndGet(RetentionHolds.EXPIRY.toNanos() - 1);
    holds.hold("b", 8);
    nanos.incrementAndGet();
    assertEquals(OptionalLong.of(8), holds.minIndex());
  }

  @Test
  void keepsOnlyTheLowestHoldsIfThereAreTooMany() {
    for (int i = RetentionHolds.MAX_HOLDS; i >= 0; i--) {
      holds.hold("m" + i, i);
    }
    for (int i = 0; i < RetentionHolds.MAX_HOLDS; i++) {
      assertEquals(OptionalLong.of(i), holds.minIndex());
      holds.release("m" + i);
    }
    assertEquals(OptionalLong.empty(), holds.minIndex());
  }

  @Test
  void aFollowerDoesNotReportTheLeadersValueBack() {
    holds.onLeaderReport("n1", OptionalLong.of(3));
    assertEquals(OptionalLong.of(3), holds.minIndex());
    assertEquals(OptionalLong.empty(), holds.minLocalIndex());
    holds.onLeaderReport("n2", OptionalLong.empty());
    assertEquals(OptionalLong.empty(), holds.minIndex());
  }

  @Test
  void aNewLeaderKeepsTheFormerLeadersValueUntilThatMemberReports() {
    holds.onLeaderReport("n1", OptionalLong.of(3));
    holds.onFollowerReport("n3", OptionalLong.of(9));
    assertEquals(OptionalLong.of(3), holds.minIndex());
    holds.onFollowerReport("n1", OptionalLong.empty());
    assertEquals(OptionalLong.of(9), holds.minIndex());
  }
}
