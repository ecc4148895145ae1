package io.quorate.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class RequestBatchingPolicyTest {
  private static final long SLOW = 2 * RequestBatchingPolicy.SLOW_NANOS;

  @Test
  void delaysASmallBatchByAQuarterRoundTrip() {
    assertEquals(SLOW / 4, RequestBatchingPolicy.waitNanos(12, 100, SLOW, 0));
    assertEquals(SLOW / 4 - 1000, RequestBatchingPolicy.waitNanos(12, 100, SLOW, 1000));
    assertEquals(0, RequestBatchingPolicy.waitNanos(12, 100, SLOW, SLOW));
  }

  @Test
  void sendsALargeBatchImmediately() {
    assertEquals(0, RequestBatchingPolicy.waitNanos(13, 100, SLOW, 0));
  }

  @Test
  void sendsImmediatelyWhenFewRequestsAreInFlight() {
    assertEquals(0, RequestBatchingPolicy.waitNanos(1, 0, SLOW, 0));
    assertEquals(0, RequestBatchingPolicy.waitNanos(1, 8, SLOW, 0));
  }

  @Test
  void sendsImmediatelyToAFastNode() {
    assertEquals(
        0, RequestBatchingPolicy.waitNanos(1, 100, RequestBatchingPolicy.SLOW_NANOS - 1, 0));
    // A round-trip time of 0 means that the node has not been measured yet.
    assertEquals(0, RequestBatchingPolicy.waitNanos(1, 100, 0, 0));
  }

  @Test
  void capsTheDelayAtHighLatency() {
    assertEquals(
        RequestBatchingPolicy.MAX_DELAY_NANOS,
        RequestBatchingPolicy.waitNanos(1, 100, 100 * SLOW, 0));
  }
}
