package io.quorate.server.cluster.warmup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WarmupThrottleTest {
  private static final Duration LONG = Duration.ofHours(1);

  private final CountDownLatch stopping = new CountDownLatch(1);

  @Test
  void waitsWhileTheProcessorsAreBusy() throws Exception {
    var looks = new AtomicInteger();
    assertTrue(new WarmupThrottle(() -> looks.incrementAndGet() < 4, stopping).await(LONG));
    assertEquals(4, looks.get());
  }

  /** What they did before it waited says nothing. */
  @Test
  void doesNotTrustTheFirstLook() throws Exception {
    var looks = new AtomicInteger();
    assertTrue(new WarmupThrottle(() -> looks.incrementAndGet() == 2, stopping).await(LONG));
    assertEquals(3, looks.get());
  }

  @Test
  void doesNotWaitForEver() throws Exception {
    assertTrue(new WarmupThrottle(() -> true, stopping).await(Duration.ofMillis(1)));
  }

  @Test
  void endsWithTheNode() throws Exception {
    stopping.countDown();
    assertFalse(new WarmupThrottle(() -> true, stopping).await(LONG));
  }
}
