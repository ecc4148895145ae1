package io.quorate.server.api;

import static io.quorate.server.api.ClientKeys.client;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ReceiveBufferLimiterTest {
  private static final long MIB = 1 << 20;

  private final AtomicLong nanoTime = new AtomicLong();
  private final ReceiveBufferLimiter limiter = new ReceiveBufferLimiter(4 * MIB, nanoTime::get);
  private final List<String> evicted = new ArrayList<>();

  private ReceiveBufferLimiter.Buffer receive(String name, long bytes) {
    ReceiveBufferLimiter.Buffer buffer = limiter.open(_ -> evicted.add(name));
    buffer.chargeTo(client(name));
    buffer.grow(bytes);
    return buffer;
  }

  @Test
  void evictsARequestThatTricklesOnlyWhenItsMemoryIsNeeded() {
    var trickling = receive("trickling", 2 * MIB);
    var steady = receive("steady", MIB);
    receive("complete", 1).release();
    nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());
    trickling.grow(1);
    steady.grow(MIB / 2);
    assertEquals(List.of(), evicted);

    receive("new", MIB);
    assertEquals(List.of("trickling"), evicted);
    assertThrows(RequestException.class, () -> trickling.grow(1));
  }

  @Test
  void tellsAnEvictedRequestThatItStalled() {
    limiter.open(reason -> evicted.add(reason.error().getMessage())).grow(4 * MIB);
    nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());
    receive("new", MIB);
    assertTrue(evicted.getFirst().contains("stalled"), evicted::toString);
  }

  @Test
  void rejectsANewRequestWhileTheOthersMakeProgress() {
    var first = receive("first", 4 * MIB);
    assertThrows(RequestException.class, () -> receive("second", MIB));
    first.release();
    receive("third", MIB);
    assertEquals(List.of(), evicted);
  }
}
