package io.quorate.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SendWindowTest {
  private static final long MILLI = 1_000_000;
  private static final int REQUESTS = 2000;

  private record Sent(SendWindow.Permit permit, long doneAt) {}

  private long bytes = 50_000;
  private long now;
  private long linkFreeAt;
  private final SendWindow window = new SendWindow(Duration.ofMillis(100), () -> now);
  private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();

  @Test
  void keepsALinkBusyWithAShortQueueAsItsSpeedAndLatencyChange() {
    long[][] links = {{50, 1}, {1000, 1}, {10, 1}, {50, 500}, {50, 1}};
    for (long[] link : links) {
      long transfer = bytes * 8_000 / link[0];
      send(transfer, link[1] * MILLI);
      long start = now;
      long queue = send(transfer, link[1] * MILLI);
      String name = link[0] + " Mbit/s, " + link[1] + " ms: ";
      assertTrue(queue <= 250 * MILLI, name + "a request waited for " + queue / MILLI + " ms");
      assertTrue(now - start < 1.1 * REQUESTS * transfer, name + "the link was idle");
    }
  }

  @Test
  void pipelinesLargeRequestsOverALongRoundTrip() {
    bytes = 1_000_000;
    send(10 * MILLI, 500 * MILLI);
    assertTrue(inFlight.size() > 10);
  }

  @Test
  void doesNotMistakeASlowBatchForALongRoundTrip() {
    window.acquire(bytes).release(true);
    var batch = Stream.generate(() -> window.acquire(bytes)).limit(20).toList();
    now += 2000 * MILLI;
    batch.forEach(permit -> permit.release(true));
    assertEquals(SendWindow.MIN_BYTES, window.limit());
  }

  /** Simulates a sender with an endless backlog, and returns the longest wait for the link. */
  private long send(long transferNanos, long latencyNanos) {
    long longestWait = 0;
    for (int i = 0; i < REQUESTS; i++) {
      while (!window.hasRoom(bytes)) {
        Sent oldest = inFlight.remove();
        now = Math.max(now, oldest.doneAt);
        oldest.permit.release(true);
      }
      longestWait = Math.max(longestWait, linkFreeAt - now);
      linkFreeAt = Math.max(now, linkFreeAt) + transferNanos;
      inFlight.add(new Sent(window.acquire(bytes), linkFreeAt + latencyNanos));
    }
    return longestWait;
  }
}
