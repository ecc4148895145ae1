package io.quorate.server.warmup;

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
  void waitsWhileTheCpusAreBusy() throws Exception {
    var samples = new AtomicInteger();
    assertTrue(new WarmupThrottle(() -> samples.incrementAndGet() < 4, stopping).await(LONG));
    assertEquals(4, samples.get());
  }

  /**
   * The first CPU load sample covers the time before the wait began, so the throttle must ignore
   * it.
   */
  @Test
  void ignoresTheFirstSample() throws Exception {
    var samples = new AtomicInteger();
    assertTrue(new WarmupThrottle(() -> samples.incrementAndGet() == 2, stopping).await(LONG));
    assertEquals(3, samples.get());
  }

  @Test
  void doesNotWaitIndefinitely() throws Exception {
    assertTrue(new WarmupThrottle(() -> true, stopping).await(Duration.ofMillis(1)));
  }

  @Test
  void returnsFalseIfTheNodeIsStopping() throws Exception {
    stopping.countDown();
    assertFalse(new WarmupThrottle(() -> true, stopping).await(LONG));
  }
}
