package io.quorate.server.health;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RunningClockTest {
  @Test
  void skipsAPauseAndReportsIt() {
    var nanos = new AtomicLong();
    var clock = new RunningClock(ofMillis(250), nanos::get);

    nanos.addAndGet(ofSeconds(9).toNanos());
    assertEquals(ofMillis(500).toNanos(), clock.tick());
    assertTrue(clock.wasPaused());

    nanos.addAndGet(ofMillis(300).toNanos());
    assertEquals(ofMillis(800).toNanos(), clock.tick());
    assertFalse(clock.wasPaused());
  }
}
